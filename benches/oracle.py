"""Shows whether two builds of Synod behave alike. A change that only moves code must give no difference.

    python3 benches/oracle.py record OLD_SYNOD before.json [WORD]
    python3 benches/oracle.py compare NEW_SYNOD before.json [WORD]

The single commands are the catalogue, the released vocabulary, the help, and the literal lines of the manual and the tests.
The scripts below add what takes longer: searches, curves, machines, jobs and their stories. Each command or script runs in
an empty folder. Its exit code, its output and the text files that it writes are compared. With WORD, only those that contain
it run, such as "script jobs".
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

# No script should take so long.
SCRIPT_SECONDS = 600.0

# These start other programs, or end by the clock. The scripts have some that repeat.
LEFT_OUT = re.compile(r"--max-time|--dry-run|^(job|go|maelstrom|fuzz|curve)\b.* (?!.*--help)|\bprogram\b")

KEPT_FILES = ("*.toml", "runs.csv", "compare.csv", "plan.json", "story.txt", "*.jsonl", "*.log")

# A job that retries at once, and for too long.
JOB = """cat >job.py <<'END'
import json, os, urllib.request
body = json.dumps({"model": "small", "messages": [{"role": "user", "content": "Hello"}]}).encode()
request = urllib.request.Request(os.environ["OPENAI_BASE_URL"] + "/chat/completions", body, {"Content-Type": "application/json"})
for attempt in range(9):
    try:
        print(json.load(urllib.request.urlopen(request, timeout=60))["choices"][0]["message"]["content"])
        break
    except Exception as error:
        print(type(error).__name__)
END"""

# Lines of the shell, by the name of their script.
SCRIPTS = {
    "script searches of protocols": [
        f"synod fuzz {protocol} --seed 7 --events 400000 --format json"
        for protocol in ["raft", "pbft", "hotstuff", "quorum-store", "swim", "voting", "sentinel"]
    ],
    "script searches with findings": [
        "synod fuzz kafka kafka.acks=1 no_lost_write=holds --events 400000 -o kept",
        "synod fuzz quorum-store nodes=3 read_quorum=1 write_quorum=1 regularity=holds --events 400000 -o kept",
        "synod test kept",
    ],
    "script curves": ["synod curve raft hotstuff nodes=4 payload=512B uplink=10Mbit --quick --no-figures --no-extra-runs"],
    "script machines that pass": [
        "synod init",
        "synod test cluster.toml --seeds 0..6",
        "synod sweep cluster.toml kill=store for=1s --seeds 0..1 --no-figures",
        "synod trace cluster.toml kill=store for=1s --seed 0 --all",
    ],
    "script machines that fail": ["synod init", """sed -i '/sync("value.new")/d' server.py""", "synod test cluster.toml --seeds 0..6"],
    "script jobs": [
        JOB,
        "synod job --most-calls 4 --save job.toml -- /usr/bin/python3 job.py",
        "synod test job.toml job.most_calls=50 --seeds 0..12",
    ],
    "script stories": [
        "synod trace pbft nodes=4 byzantine=2 -v",
        "synod trace raft crash=leader --seed 0 -v",
        "synod trace sentinel partition=leader for=40s rate=2/s --seed 0",
        "synod shrink voting/two-liars-split --tries 60 -o small.toml",
        "synod trace small.toml",
    ],
}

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


def run(program: Path, line: str, seconds: float) -> str | None:
    """Returns all that a command or a script leaves, or None if it takes too long."""
    with tempfile.TemporaryDirectory() as parent:
        # The program names itself in its output.
        (Path(parent) / "synod").symlink_to(program)
        folder = Path(parent) / "work"
        folder.mkdir()
        environment = {"PATH": f"{parent}:{os.environ['PATH']}", "LANG": "C.UTF-8", "HOME": str(folder)}

        if line in SCRIPTS:
            # A long command reports its progress by the clock, on the standard error.
            script = "".join(f'{{\n{command}\n}} 2>/dev/null; echo "exit $?"\n' for command in SCRIPTS[line])
            words, seconds = ["sh", "-c", script], SCRIPT_SECONDS
        else:
            words = ["synod", *shlex.split(line)]
        try:
            done = subprocess.run(
                words, cwd=folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True, timeout=seconds, check=False
            )
        except subprocess.TimeoutExpired:
            return None

        text = f"exit {done.returncode}\n" + (done.stdout + b"--- stderr\n" + done.stderr).decode(errors="replace")
        for pattern in KEPT_FILES:
            for file in sorted(folder.rglob(pattern)):
                text += f"--- {file.relative_to(folder)}\n{file.read_text(errors='replace')}"
        return text.replace(str(folder), ".")


def run_all(program: Path, lines: list[str], seconds: float) -> Record:
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        texts = pool.map(lambda line: run(program, line, seconds), lines)
        return {line: text for line, text in zip(lines, texts, strict=True) if text is not None}


def record(program: Path, file: Path, word: str) -> int:
    commands = catalogue(program) + vocabulary() + interface(program) + literal_lines()
    lines = sorted({shlex.join(cheaper(words)) for words in commands if not LEFT_OUT.search(" ".join(words))})
    lines = [line for line in [*SCRIPTS, *lines] if word in line]
    texts = run_all(program, lines, RECORD_SECONDS)

    file.write_text(json.dumps(texts))
    print(f"recorded {len(texts)} commands; {len(lines) - len(texts)} took longer than {RECORD_SECONDS} s")
    return 0 if all(line in texts for line in lines if line in SCRIPTS) else 1


def compare(program: Path, file: Path, word: str) -> int:
    before: Record = {line: text for line, text in json.loads(file.read_text()).items() if word in line}
    after = run_all(program, list(before), COMPARE_SECONDS)

    different = [line for line, text in before.items() if after.get(line) != text]
    for line in different:
        difference = difflib.unified_diff(before[line].splitlines(), after.get(line, "no end").splitlines(), n=0, lineterm="")
        print(line if line in SCRIPTS else f"$ synod {line}", *[it for it in difference if not it.startswith("@@")][2:22], sep="\n")

    print(f"{len(different)} of {len(before)} commands differ")
    return 1 if different or not before else 0


def main() -> int:
    match sys.argv[1:]:
        case ["record", program, file, *words] if len(words) < 2:
            return record(Path(program).resolve(), Path(file), "".join(words))
        case ["compare", program, file, *words] if len(words) < 2:
            return compare(Path(program).resolve(), Path(file), "".join(words))
        case _:
            print(__doc__, file=sys.stderr)
            return 2


if __name__ == "__main__":
    sys.exit(main())
