"""Copies the library crates into the folder named, as a workspace whose packages are all called `synod-…`.

The repository keeps its names, because manifests of users depend on them. Libraries keep theirs in the copy too, so
`use sim_core::…` works with both.
"""

import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import tomlkit

# Each crate, with the folders that it needs to build.
CRATES = {
    "sim-core": ["src"],
    "protocols": ["src"],
    "protocols/problems": ["src"],
    "reports": ["src"],
    "reports/records": ["src"],
    "scenarios": ["src", "catalog", "mechanisms"],
    "protocols/maelstrom": ["src", "go", "js", "python"],
    "protocols/machines/tracer": ["src"],
    "protocols/machines": ["src"],
    "protocols/machines/libc": ["src"],
    "scenarios/synod-test": ["src"],
}
KEYWORDS = ["simulation", "consensus", "distributed-systems", "fault-injection", "deterministic"]
CATEGORIES = ["simulation", "development-tools::testing"]


def read(folder: str) -> Any:
    return tomlkit.parse(Path(folder, "Cargo.toml").read_text(encoding="utf-8")).unwrap()


def published(name: str) -> str:
    return "synod-" + name.removeprefix("synod-")


def rename(dependencies: dict[str, Any]) -> None:
    for name, dependency in dependencies.items():
        if isinstance(dependency, dict) and "path" in dependency:
            dependency["package"] = published(name)


def readme(package: dict[str, Any], library: str) -> str:
    """The project's own README links to files that no crate has, so this takes only its introduction."""
    project = Path("README.md").read_text(encoding="utf-8")
    paragraphs = [
        f"# {package['name']}",
        f"{package['description']}. Its library is called `{library}`.",
        project.split("\n\n")[1],
        "The program `synod` is in `synod-scenarios`. To test your own Rust code under faults, use `synod-test`.",
    ]
    if library == "synod_test":
        example = project.split("```rust")[1].split("```")[0]
        paragraphs += ["On Linux, this test finds the missing sync:", f"```rust{example}```"]
    return "\n\n".join([*paragraphs, "The licence is MIT or Apache-2.0, at your option.\n"])


def stage(folder: str, copy: Path) -> None:
    listing = subprocess.check_output(["git", "ls-files", "-z", *CRATES[folder]], cwd=folder, text=True)
    for name in listing.split("\0")[:-1]:
        (copy / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(Path(folder, name), copy / name)
    for licence in Path().glob("LICENSE-*"):
        shutil.copy(licence, copy)

    manifest = read(folder)
    package = manifest["package"]
    library = package["name"].replace("-", "_")
    package.update(name=published(package["name"]), readme="README.md", keywords=KEYWORDS, categories=CATEGORIES)
    manifest.setdefault("lib", {})["name"] = library
    rename(manifest["dependencies"])

    # The tests need files of the whole repository.
    manifest["lib"]["test"] = False
    for table in ["dev-dependencies", "test"]:
        manifest.pop(table, None)

    (copy / "Cargo.toml").write_text(tomlkit.dumps(manifest), encoding="utf-8")
    (copy / "README.md").write_text(readme(package, library), encoding="utf-8")


def main() -> None:
    root = Path(sys.argv[1])
    for folder in CRATES:
        stage(folder, root / folder)

    workspace = read(".")["workspace"]
    workspace["members"] = list(CRATES)
    del workspace["dependencies"]["sampling"]
    rename(workspace["dependencies"])
    (root / "Cargo.toml").write_text(tomlkit.dumps({"workspace": workspace}), encoding="utf-8")
    shutil.copy("Cargo.lock", root)


if __name__ == "__main__":
    main()
