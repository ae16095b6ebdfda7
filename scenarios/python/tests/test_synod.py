"""The module as people use it. Needs the program (SYNOD names it) and pandas; with Dask, its workers too."""

import json
import os
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent.parent / "src"))
import synod  # noqa: E402

LOG = """
title = "How slow does it get?"
horizon = "6s"
protocol = { kind = "raft", nodes = 3 }
workload = { rate = "20/s", until = "2s" }
"""
OVER = {"network.loss": ["0%", "5%"]}


class Synod(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.out = Path(scratch.name)

    def sweep(self, name: str, seeds: int = 40, **more) -> synod.Runs:
        return synod.sweep(LOG, seeds, OVER, out=self.out / name, progress=False, **more)

    def test_a_sweep_is_a_data_frame_with_types_units_and_a_page(self) -> None:
        runs = self.sweep("one")
        self.assertEqual(len(runs), 80)
        self.assertIn("0 of 40 failed for each configuration", runs.answer)
        self.assertEqual(runs.attrs["units"]["decide_p50_ms"], "ms")
        self.assertEqual(str(runs["verdict"].dtype), "category")
        medians = runs.groupby("network_loss_pct")["msgs_count"].median()
        self.assertNotEqual(medians[0], medians[5])
        self.assertIn("answer", runs.figures)
        self.assertIn("How slow does it get?", runs.page._repr_html_())
        self.assertIn("<svg", runs._repr_html_())
        page = synod.report(runs.folder, {"y": "msgs_count", "x": "network.loss", "width": "85mm"})
        self.assertTrue(page.path.is_file())
        with self.assertRaisesRegex(synod.SynodError, "has no data"):
            synod.report(runs.folder, {"y": "failover_ms", "x": "network.loss"})

    def test_an_error_is_an_exception_with_the_words_of_the_program(self) -> None:
        with self.assertRaises(synod.SynodError) as caught:
            synod.sweep("no-such-scenario", out=self.out)
        self.assertIn("no-such-scenario", str(caught.exception))
        self.assertEqual(caught.exception.code, 2)

    def test_workers_make_the_same_bytes_and_a_sweep_goes_on(self) -> None:
        whole = (self.sweep("one").folder / "runs.csv").read_bytes()
        with ThreadPoolExecutor(2) as pool:
            shared = self.sweep("pool", client=pool)
            self.assertEqual((shared.folder / "runs.csv").read_bytes(), whole)
            for part in (shared.folder / "parts").glob("seeds-*.runs-32-*"):
                part.unlink()
            again = self.sweep("pool", client=pool)
        self.assertEqual((again.folder / "runs.csv").read_bytes(), whole)

    def test_workers_stop_at_the_round_at_which_one_machine_does(self) -> None:
        precise = {"seeds": 1000, "until_ci": "decide_p50_ms:p50:5%"}
        whole = self.sweep("precise", **precise)
        with ThreadPoolExecutor(2) as pool:
            shared = self.sweep("rounds", client=pool, **precise)
        self.assertLess(len(shared), 1000)
        self.assertEqual((shared.folder / "runs.csv").read_bytes(), (whole.folder / "runs.csv").read_bytes())

    def test_a_worker_that_dies_costs_nothing_but_time(self) -> None:
        from distributed import Client, LocalCluster
        from synod import _spread

        whole = (self.sweep("one").folder / "runs.csv").read_bytes()
        # Small tasks, so that the worker has finished some when it is killed.
        usual, _spread.SECONDS = _spread.SECONDS, 0.02
        self.addCleanup(setattr, _spread, "SECONDS", usual)
        path = os.pathsep.join([str(Path(synod.__file__).parent.parent), os.environ.get("PYTHONPATH", "")])
        os.environ["PYTHONPATH"] = path
        with LocalCluster(n_workers=2, threads_per_worker=1, dashboard_address=None) as cluster:
            with Client(cluster) as client:
                client.submit(kill_once, str(self.out / "killed"), retries=5)
                shared = self.sweep("dask", client=client)
        self.assertTrue((self.out / "killed").exists())
        self.assertEqual((shared.folder / "runs.csv").read_bytes(), whole)

    def test_dask_tries_a_failed_task_again(self) -> None:
        from distributed import Client
        from unittest import mock

        work, mark = synod._spread.work, self.out / "failed"

        def fails_once(*arguments: object) -> object:
            if not mark.exists():
                mark.touch()
                raise OSError("No space left on device")
            return work(*arguments)

        with Client(processes=False, n_workers=1, threads_per_worker=1, dashboard_address=None) as client:
            with mock.patch("synod._spread.work", fails_once):
                self.assertEqual(len(self.sweep("again", client=client)), len(self.sweep("whole")))
        self.assertTrue(mark.exists())

    def test_compare_and_trace_give_data_frames(self) -> None:
        rows = synod.compare("raft", "pbft", seeds=6, set={"workload.until": "2s"})
        self.assertIn("decide_p50_ms", set(rows["metric"]))
        self.assertTrue(rows.attrs["answer"])
        steps = synod.trace("raft5-crash-partition", seed=3)
        self.assertEqual(steps.attrs["verdict"], "pass")
        self.assertGreater(len(steps), 1000)

    def test_the_notebook_leads_from_the_first_cell_to_a_figure(self) -> None:
        notebook = json.loads((Path(__file__).parent.parent / "first-sweep.ipynb").read_text(encoding="utf-8"))
        names: dict = {}
        before = os.getcwd()
        os.chdir(self.out)
        self.addCleanup(os.chdir, before)
        for cell in notebook["cells"]:
            if cell["cell_type"] == "code":
                exec("".join(cell["source"]), names)  # noqa: S102: the cells of this repository
        self.assertTrue(names["figure"].is_file())


def kill_once(mark: str) -> None:
    """Kills its worker, the first time."""
    import signal
    import time

    if not os.path.exists(mark):
        time.sleep(0.5)
        Path(mark).touch()
        os.kill(os.getpid(), signal.SIGKILL)


if __name__ == "__main__":
    unittest.main()
