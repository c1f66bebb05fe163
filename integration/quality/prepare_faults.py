"""Writes the data sets with labeled faults that docs/quality.md describes. It needs git and pandas."""
import argparse
import io
import pickle
import subprocess
from pathlib import Path
from typing import Any

import numpy
import pandas


class Repository:
    """A commit on GitHub. It is fetched unless the folder of clones has it."""

    def __init__(self, clones: Path, name: str, commit: str) -> None:
        self.folder = clones / name
        self.commit = commit
        if not self.folder.exists():
            subprocess.run(["git", "clone", "--bare", f"https://github.com/{name}", self.folder], check=True)

    def open(self, path: str) -> io.BytesIO:
        return io.BytesIO(subprocess.check_output(["git", "-C", self.folder, "show", f"{self.commit}:{path}"]))


class ArrayUnpickler(pickle.Unpickler):
    """Reads only NumPy arrays, because other pickles can run code."""

    def find_class(self, module: str, name: str) -> Any:
        if f"{module}.{name}" not in ("numpy.core.multiarray._reconstruct", "numpy.ndarray", "numpy.dtype"):
            raise pickle.UnpicklingError(f"{module}.{name} is not part of an array")
        return super().find_class(module, name)


def plant(clones: Path) -> list[pandas.DataFrame]:
    source = Repository(clones, "camaramm/tennessee-eastman-profBraatz", "0643318858ce7c87292bd59820b459e12a13d009")
    healthy = numpy.concatenate([numpy.loadtxt(source.open("d00.dat")).T, numpy.loadtxt(source.open("d00_te.dat"))])
    faulty = [numpy.loadtxt(source.open(f"d{fault}_te.dat"))[:460] for fault in (10, 16, 19, 20)]
    return [pandas.DataFrame(rows, columns=[f"c{i}" for i in range(1, 53)]) for rows in [healthy, *faulty]]


def pump(clones: Path) -> list[pandas.DataFrame]:
    source = Repository(clones, "waico/SKAB", "b2c0d46c2971dcbfe71e26087b6d231998bb91c2")
    names = [f"valve1/{i}" for i in range(16)] + [f"valve2/{i}" for i in range(4)]
    runs = [pandas.read_csv(source.open(f"data/{name}.csv"), sep=";") for name in names]
    return [run.drop(columns="changepoint").rename(columns={"datetime": "at", "anomaly": "fault"}) for run in runs]


def servers(clones: Path) -> list[pandas.DataFrame]:
    source = Repository(clones, "zhhlee/InterFusion", "8c85d511c1f070669ba8c5cf097b8fa4a202d15b")
    first = 4032
    runs = []
    for server in range(1, 7):
        train, test, labels = (ArrayUnpickler(source.open(f"data/processed/omi-{server}_{part}.pkl")).load()
                               for part in ("train", "test", "test_label"))
        run = pandas.DataFrame(numpy.concatenate([train[-first:], test])).add_prefix("m")
        run["at"] = pandas.date_range("2024-01-01", periods=len(run), freq="5min")
        run["fault"] = numpy.concatenate([numpy.zeros(first), labels])
        runs.append(run)
    return runs


def connections(clones: Path) -> list[pandas.DataFrame]:
    source = Repository(clones, "defcom17/NSL_KDD", "27bbbdf5c5cccf9970b8b6037a0f19dc09c5a0a9")
    table = pandas.read_csv(source.open("KDDTrain+_20Percent.txt"), header=None)
    is_attack = table[41] != "normal"
    table = table.iloc[:, :41].add_prefix("c").assign(fault=is_attack.astype(int))

    normal, attacks = iter(table.index[~is_attack]), iter(table.index[is_attack])
    order = [next(attacks if i >= 2000 and i % 50 == 49 else normal) for i in range(8000)]
    return [table.loc[order]]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("data", type=Path, help="the folder that JUBATUS_TEST_DATA names")
    folder = parser.parse_args().data / "detect"
    folder.mkdir(parents=True, exist_ok=True)

    for prepare in plant, pump, servers, connections:
        runs = [run.assign(run=i) for i, run in enumerate(prepare(folder / "clones"))]
        path = folder / f"{prepare.__name__}.csv.gz"
        pandas.concat(runs).to_csv(path, index=False, float_format="%.7g")
        print(path)


main()
