"""Shows whether two builds of Synod behave alike. A change that only moves code must give no difference.

    python3 benches/oracle.py record OLD_SYNOD before.json
    python3 benches/oracle.py compare NEW_SYNOD before.json [WORD]

The commands are the catalogue, the released vocabulary, the help, and the literal lines of the manual and the tests. Each
runs in an empty folder. Its exit code, both streams and the text files that it writes are compared. With WORD, only the
commands that contain it run.
"""

import difflib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent

# A slower command is left out of the record. Its comparison gets longer, so that a busy machine makes no difference.
RECORD_SECONDS = 1.0
COMPARE_SECONDS = 30.0

# These start other programs, or end by the clock.
LEFT_OUT = re.compile(r"--max-time|--dry-run|^(job|go|maelstrom|fuzz|curve)\b.* (?!.*--help)|\bprogram\b")

KEPT_FILES = ("*.toml", "runs.csv", "compare.csv", "plan.json")

Record = dict[str, str]


def catalogue(program: Path) -> list[list[str]]:
    listed = json.loads(subprocess.check_output([program, "list", "scenarios", "--format", "json"]))
    return [["sweep", it["name"], "--seeds", "0..2"] for it in listed["scenarios"]]


def vocabulary() -> list[list[str]]:
    lines = []
    for row in (ROOT / "scenarios/tests/released/vocabulary.tsv").read_text().splitlines()[1:]:
        word, _, subjects = row.split("\t")
        lines.append(["explain", subjects.split()[0], word])
    return lines


def interface(program: Path) -> list[list[str]]:
    overview = subprocess.check_output([program, "help", "--all"], text=True)
    commands = re.findall(r"(?m)^  ([a-z]+)  +[A-Z]", overview)
    return [[], ["help", "--all"], ["schema"], ["completions", "bash"]] + [[name, "--help"] for name in commands]


def literal_lines() -> list[list[str]]:
    texts = []
    for page in [ROOT / "README.md", *sorted(ROOT.glob("docs/**/*.md"))]:
        texts += re.findall(r"(?m)(?:^(?:\$ )?|`)synod ([^`#|>\n]+)", page.read_text())

    lines = []
    for text in texts:
        try:
            lines.append(shlex.split(text))
        except ValueError:
            continue

    for test in sorted(ROOT.glob("scenarios/tests/cli/**/*.rs")):
        source = test.read_text()
        lines += [text.split(" ") for text in re.findall(r'(?:says\(\s*|let line =\s*)"([^"\\{]+)"', source)]
        lines += [re.findall(r'"([^"]*)"', text) for text in re.findall(r'synod\(&\[((?:\s*"[^"\\]*",?)+)\s*\]', source)]
    return lines


def cheaper(words: list[str]) -> list[str]:
    """Adds the flags that leave out figures, extra runs and most seeds."""
    first = words[0] if words else "help"
    if "--help" in words or "--" in words:
        return words

    commands = "run test trace replay shrink explore frontier check fmt list explain report schema completions man help init merge"
    if first in commands.split() or any(word.startswith(("--seed=", "--junit", "--resume")) or word == "--seed" for word in words):
        return words

    flags = [] if "--chart" in words else ["--no-figures"]
    flags += [] if first == "review" or "--all-extra-runs" in words else ["--no-extra-runs"]
    flags = [flag for flag in flags if flag not in words]
    return words + flags + ([] if any("seeds" in word for word in words) else ["--seeds=0..2"])


def run(program: Path, words: list[str], seconds: float) -> str | None:
    """Returns all that a command leaves, or None if it takes too long."""
    with tempfile.TemporaryDirectory() as folder:
        environment = {"PATH": os.environ["PATH"], "LANG": "C.UTF-8", "HOME": folder}
        try:
            done = subprocess.run(
                ["synod", *words], executable=program, cwd=folder, env=environment,
                stdin=subprocess.DEVNULL, capture_output=True, timeout=seconds, check=False,
            )
        except subprocess.TimeoutExpired:
            return None

        text = f"exit {done.returncode}\n" + (done.stdout + b"--- stderr\n" + done.stderr).decode(errors="replace")
        for pattern in KEPT_FILES:
            for file in sorted(Path(folder).rglob(pattern)):
                text += f"--- {file.relative_to(folder)}\n{file.read_text(errors='replace')}"
        return text.replace(folder, ".")


def run_all(program: Path, lines: list[str], seconds: float) -> Record:
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        texts = pool.map(lambda line: run(program, shlex.split(line), seconds), lines)
        return {line: text for line, text in zip(lines, texts, strict=True) if text is not None}


def record(program: Path, file: Path) -> int:
    commands = catalogue(program) + vocabulary() + interface(program) + literal_lines()
    lines = sorted({shlex.join(cheaper(words)) for words in commands if not LEFT_OUT.search(" ".join(words))})
    texts = run_all(program, lines, RECORD_SECONDS)

    file.write_text(json.dumps(texts))
    print(f"recorded {len(texts)} commands; {len(lines) - len(texts)} took longer than {RECORD_SECONDS} s")
    return 0


def compare(program: Path, file: Path, word: str) -> int:
    before: Record = {line: text for line, text in json.loads(file.read_text()).items() if word in line}
    after = run_all(program, list(before), COMPARE_SECONDS)

    different = [line for line, text in before.items() if after.get(line) != text]
    for line in different:
        difference = difflib.unified_diff(before[line].splitlines(), after.get(line, "no end").splitlines(), n=0, lineterm="")
        print(f"$ synod {line}", *[it for it in difference if not it.startswith("@@")][2:22], sep="\n")

    print(f"{len(different)} of {len(before)} commands differ")
    return 1 if different or not before else 0


def main() -> int:
    match sys.argv[1:]:
        case ["record", program, file]:
            return record(Path(program).resolve(), Path(file))
        case ["compare", program, file, *words] if len(words) < 2:
            return compare(Path(program).resolve(), Path(file), "".join(words))
        case _:
            print(__doc__, file=sys.stderr)
            return 2


if __name__ == "__main__":
    sys.exit(main())
