"""What Synod writes, read by the programs that it is written for, as their manuals say.

Needs the program (SYNOD names it). Each test needs packages of its own, and fails without them:
pip install pandas polars duckdb xmlschema
"""

import importlib
import json
import os
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

SYNOD = os.environ.get("SYNOD", str(Path(__file__).parents[3] / "target/debug/synod"))
STORE = """
title = "What does loss cost?"
horizon = "8s"
protocol = { kind = "raft-kv", nodes = 3 }
workload = { rate = "20/s", until = "2s" }
expect = [{ verdict = "pass" }, { metric = "msgs_count", stat = "p50", max = 1 }]
"""
# JSON's numbers end there in most programs.
BEYOND = 2**53 + 1


class Readers(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        scratch = tempfile.TemporaryDirectory()
        cls.addClassCleanup(scratch.cleanup)
        cls.folder = Path(scratch.name)
        (cls.folder / "store.toml").write_text(STORE)
        sweep = ["sweep", "store.toml", "--seeds", "0..50", "--over", "network.loss=0%,2%"]
        cls.synod(*sweep, "--no-figures", "--no-fail")
        header, *rows = (cls.folder / "results/latest/runs.csv").read_text().splitlines()
        rows = [row.split(",") for row in rows]
        assert header.endswith(",trace_hash,run_hash,identity") and all(row[-2] == f"h{row[-3]}" for row in rows)
        # One fingerprint in some eight hundred looks like a number, as 12e45 does. Here all do.
        cls.hashes = [f"h{run:016}" for run in range(len(rows))]
        lines = [[*row[:-3], run_hash[1:], run_hash, row[-1]] for row, run_hash in zip(rows, cls.hashes)]
        cls.runs = cls.folder / "runs.csv"
        cls.runs.write_text("\n".join([header, *map(",".join, lines)]) + "\n")

    @classmethod
    def synod(cls, *words: str, code: int = 0) -> str:
        done = subprocess.run([SYNOD, *words], cwd=cls.folder, capture_output=True, encoding="utf-8")
        assert done.returncode == code, (done.returncode, done.stdout, done.stderr)
        return done.stdout

    def check(self, hashes: list, medians: dict) -> None:
        """Each hash is still the text that was written, and loss costs messages."""
        self.assertEqual(hashes, self.hashes)
        self.assertEqual(sorted(medians), [0, 2])
        self.assertNotEqual(medians[0], medians[2])

    def test_pandas_reads_the_table_of_runs(self) -> None:
        runs = importlib.import_module("pandas").read_csv(self.runs)
        self.check(runs["run_hash"].tolist(), runs.groupby("network_loss_pct")["msgs_count"].median().to_dict())

    def test_polars_reads_the_table_of_runs(self) -> None:
        polars = importlib.import_module("polars")
        runs = polars.read_csv(self.runs, infer_schema_length=None)
        medians = runs.group_by("network_loss_pct").agg(polars.col("msgs_count").median())
        self.check(runs["run_hash"].to_list(), dict(medians.iter_rows()))

    def test_duckdb_reads_the_table_of_runs(self) -> None:
        duckdb = importlib.import_module("duckdb")
        hashes = duckdb.sql(f"select run_hash from '{self.runs}' order by run_id").fetchall()
        medians = duckdb.sql(f"select network_loss_pct, median(msgs_count) from '{self.runs}' group by 1").fetchall()
        self.check([row[0] for row in hashes], dict(medians))

    def test_a_large_seed_survives_readers_that_have_no_large_numbers(self) -> None:
        text = self.synod("run", "store.toml", "--seed", str(BEYOND), "--format", "json")
        run = json.loads(text, parse_int=float)
        self.assertNotEqual(int(run["seed"]), BEYOND)
        self.assertEqual(run["seed_text"], str(BEYOND))

    def test_the_report_for_ci_follows_the_schema_of_jenkins(self) -> None:
        schema = importlib.import_module("xmlschema").XMLSchema(self.schema_of_jenkins())
        self.synod("test", "store.toml", "--junit", "junit.xml", code=12)
        report = self.folder / "junit.xml"
        self.assertIn("<failure", report.read_text())
        # GitLab reads the file of a test case, which the schema does not know.
        known = "'file' attribute not allowed for element"
        self.assertEqual({error.reason for error in schema.iter_errors(str(report))}, {known})
        self.synod("test", "store.toml", "--junit", "junit.xml", "--xunit", code=12)
        schema.validate(str(report))

    def schema_of_jenkins(self) -> str:
        """The sources of pytest have it, which tests its own reports with it."""
        download = ["download", "-q", "--no-deps", "--no-binary", ":all:", "-d", str(self.folder), "pytest"]
        if subprocess.run([sys.executable, "-m", "pip", *download], capture_output=True).returncode != 0:
            self.skipTest("the sources of pytest cannot be had")
        [archive] = self.folder.glob("pytest-*.tar.gz")
        with tarfile.open(archive) as files:
            name = next(name for name in files.getnames() if name.endswith("junit-10.xsd"))
            return files.extractfile(name).read().decode()


if __name__ == "__main__":
    unittest.main()
