#!/usr/bin/env python3
"""Lists the branches of a protocol that no run of `synod fuzz` takes.

    python3 benches/coverage.py raft                          # a built-in protocol; without a name, all of them and their presets
    python3 coverage.py my-protocol --source src -- --bin my  # your own, in the folder of its crate

It needs cargo-llvm-cov. Arguments after `--` go to cargo, and choose the program that has the protocol.
The exit code is 1 if a search fails, or if a branch is neither taken nor explained by the page `--explained`.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

FUNCTION = re.compile(r"\bfn (\w+)")


@dataclass(frozen=True)
class Branch:
    """A stretch of code that was never executed."""

    file: str
    line: int
    function: str
    text: str


def cargo(*arguments: str, env: dict[str, str] | None = None) -> str:
    return subprocess.run(["cargo", *arguments], env=env, check=True, stdout=subprocess.PIPE, text=True).stdout


def environment() -> dict[str, str]:
    """The variables with which cargo builds instrumented code, in a folder of its own."""
    target = json.loads(cargo("metadata", "--no-deps", "--format-version", "1"))["target_directory"]
    env = {**os.environ, "CARGO_TARGET_DIR": str(Path(target) / "coverage")}
    for line in cargo("llvm-cov", "show-env", env=env).splitlines():
        name, _, value = line.partition("=")
        env[name] = value.strip("'")
    return env


def build(arguments: list[str], env: dict[str, str]) -> str:
    """Builds the program, and returns its path."""
    messages = cargo("build", "--release", "--message-format", "json-render-diagnostics", *arguments, env=env)
    programs = [path for line in messages.splitlines() if (path := json.loads(line).get("executable"))]
    if len(programs) != 1:
        sys.exit(f"error: cargo has built {len(programs)} programs; choose one, as in: -- --bin NAME")
    return str(programs[0])


def everything(program: str, env: dict[str, str]) -> list[str]:
    """All protocols of a program, and their presets."""
    listed = json.loads(subprocess.check_output([program, "list", "protocols", "--format", "json"], env=env))
    names = [f"protocol:{protocol['name']}" for protocol in listed["protocols"]]

    def note_presets(table: dict[str, Any]) -> dict[str, Any]:
        like = table.get("like")
        for preset in like.get("enum", []) if isinstance(like, dict) else []:
            # Only the preset of a real system is a scenario by its name alone.
            dry_run = [program, "sweep", preset, "--dry-run"]
            if subprocess.run(dry_run, env=env, capture_output=True, check=False).returncode == 0:
                names.append(preset)
        return table

    json.loads(subprocess.check_output([program, "schema"], env=env), object_hook=note_presets)
    return list(dict.fromkeys(names))


def search(program: str, protocol: str, limit: list[str], env: dict[str, str]) -> bool:
    """Whether a search passes. It has one thread, because the counters of several would race."""
    with tempfile.TemporaryDirectory() as folder:
        command = [program, "fuzz", protocol, "-j1", "-q", *limit]
        done = subprocess.run(command, env=env, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        print(f"{protocol}: exit code {done.returncode}\n{done.stdout}{done.stderr}", file=sys.stderr)
    return done.returncode == 0


def unreached(name: str, source: list[str], segments: list[list[int]]) -> list[Branch]:
    """The branches of a file. A segment says where the count of executions changes. Planted bugs are left out."""
    branches: list[Branch] = []
    was_reached, last_function = True, ""
    for line, column, count, has_count, _is_entry, is_gap in segments:
        if not has_count or is_gap:
            continue
        if count == 0:
            functions = (match[1] for text in reversed(source[:line]) if (match := FUNCTION.search(text)))
            function = next(functions, "")
            # A branch ends where something is executed again, or with its function.
            is_new = was_reached or function != last_function
            is_planted = any("mutant(" in text for text in source[max(line - 2, 0) : line])
            last_function = function
            if is_new and not is_planted:
                text = source[line - 1].encode()[column - 1 :].decode(errors="replace").strip()
                branches.append(Branch(name, line, function, text))
        was_reached = count > 0
    return branches


def explanations(page: Path) -> list[tuple[str, str]]:
    """The files and functions that the tables of a page name, as in: | `raft/log.rs` | `cut`, `rewrite` | reason |"""
    named = []
    for row in page.read_text().splitlines():
        cells = [re.findall(r"`([^`]+)`", cell) for cell in row.split("|")[1:3]]
        if len(cells) == 2:
            named += [(file, function) for file in cells[0] for function in cells[1]]
    return named


def is_explained(branch: Branch, named: list[tuple[str, str]]) -> bool:
    return any(Path(branch.file).match(file) and function in ("*", branch.function) for file, function in named)


def main() -> int:
    words = sys.argv[1:]
    split = words.index("--") if "--" in words else len(words)
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("protocols", nargs="*", metavar="PROTOCOL")
    parser.add_argument("--source", type=Path, default=Path("protocols/src"), help="the folder whose files are listed")
    parser.add_argument("--max-time", help="the time of each search, such as 20s; default: a whole search")
    parser.add_argument("--explained", type=Path, help="a page whose tables name branches that are left out")
    options = parser.parse_args(words[:split])
    if not options.source.is_dir():
        parser.error(f"{options.source} is no folder; --source names the one with the protocol's code")

    env = environment()
    program = build(words[split + 1 :], env)
    protocols = options.protocols or everything(program, env)

    cargo("llvm-cov", "clean", "--profraw-only", env=env)
    limit = ["--max-time", options.max_time] if options.max_time else []
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        have_passed = list(pool.map(lambda protocol: search(program, protocol, limit, env), protocols))

    named = explanations(options.explained) if options.explained else []
    # By default it leaves out all files below a folder named `examples`, `tests` or `benches`.
    flags = ["--release", "--json", "--skip-functions", "--no-default-ignore-filename-regex"]
    report = json.loads(cargo("llvm-cov", "report", *flags, env=env))
    folders: dict[str, tuple[int, int]] = {}
    left = []
    for file in report["data"][0]["files"]:
        path, lines = Path(file["filename"]), file["summary"]["lines"]
        if not path.is_relative_to(options.source.resolve()):
            continue
        name = path.relative_to(options.source.resolve())
        branches = unreached(name.as_posix(), path.read_text().splitlines(), file["segments"])
        left += [branch for branch in branches if not is_explained(branch, named)]
        part = Path(*name.parts[:2]).with_suffix("").as_posix()
        covered, count = folders.get(part, (0, 0))
        folders[part] = (covered + lines["covered"], count + lines["count"])

    if not any(covered for covered, _ in folders.values()):
        sys.exit(f"error: no run has executed a line in {options.source}; check --source and the protocol's name")
    for branch in left:
        print(f"{options.source / branch.file}:{branch.line}: {branch.function}: {branch.text}")
    for part, (covered, count) in folders.items():
        print(f"{part}: {covered} of {count} lines ({100 * covered // max(count, 1)} %)")
    print(f"{len(left)} branches were not taken" + (", and are not explained" if options.explained else ""))
    return 0 if all(have_passed) and not left else 1


if __name__ == "__main__":
    sys.exit(main())
