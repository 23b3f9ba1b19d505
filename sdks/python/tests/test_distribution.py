"""The wheel, built from the source distribution and unpacked outside the checkout."""

import json
import shutil
import sys
import zipfile
from concurrent.futures import ThreadPoolExecutor
from importlib import metadata
from pathlib import Path

import pytest

from samsa_kafka import _runtime
from support import CHECKOUT, PACKAGE, Project

MANIFEST = json.loads((CHECKOUT / "package.json").read_text())


def test_the_versions_agree_with_package_json() -> None:
    assert metadata.version("samsa-kafka") == MANIFEST["version"]
    assert MANIFEST["engines"]["node"] == f">={_runtime.MIN_NODE}"
    assert not metadata.requires("samsa-kafka")


def test_the_wheel_runs_with_its_own_runtime_and_a_bundled_node(project: Project) -> None:
    runtime, site = project.directory / "runtime", project.directory / "site packages"
    project.run("node", str(CHECKOUT / "scripts" / "stage-runtime.mjs"), str(runtime))
    build = [sys.executable, "-m", "build", "--no-isolation", "--outdir", "."]
    project.run(*build, "--sdist", str(PACKAGE), SAMSA_RUNTIME_DIR=str(runtime))
    sdist = next(project.directory.glob("*.tar.gz"))
    project.run("tar", "-xf", str(sdist))
    project.run(*build, "--wheel", sdist.name.removesuffix(".tar.gz"), SAMSA_RUNTIME_DIR="")
    with zipfile.ZipFile(next(project.directory.glob("*-py3-none-any.whl"))) as wheel:
        assert "samsa_kafka/py.typed" in wheel.namelist()
        wheel.extractall(site)
    assert files_in(site / "samsa_kafka" / "_runtime") == files_in(runtime)

    # Some installers drop the executable bit.
    node = site / "samsa_kafka" / "_node" / "node"
    node.parent.mkdir()
    node.write_text(f'#!/bin/sh\nexec "{shutil.which("node")}" "$@"\n')
    script = """
        import samsa_kafka
        with samsa_kafka.start_kafka(schema_registry=True, tls=True) as kafka:
            kafka.produce("orders", "x")
        print(samsa_kafka.__file__)
    """
    output = project.python(script, PYTHONPATH=str(site), PATH=str(site), SAMSA_NODE="")
    assert output.startswith(str(site))


@pytest.mark.parametrize("is_cache_usable", [True, False])
def test_a_node_in_a_read_only_directory_is_copied(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_cache_usable: bool
) -> None:
    node = tmp_path / "_node" / "node"
    node.parent.mkdir()
    node.write_text("binary")
    chmod = Path.chmod

    # Permissions alone would not stop the root user.
    def chmod_unless_installed(path: Path, mode: int) -> None:
        if path == node:
            raise PermissionError
        chmod(path, mode)

    monkeypatch.setattr(Path, "chmod", chmod_unless_installed)
    monkeypatch.setattr(_runtime, "PACKAGE", tmp_path)
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    monkeypatch.delenv("SAMSA_NODE", raising=False)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache" if is_cache_usable else node))
    with ThreadPoolExecutor() as threads:
        [copy] = {Path(each) for each in threads.map(lambda _: _runtime._find_node(), range(4))}
    assert copy.is_relative_to(tmp_path / "cache") == is_cache_usable
    assert (copy.read_text(), copy.stat().st_mode & 0o777) == ("binary", 0o755)
    assert list(copy.parent.iterdir()) == [copy]


def files_in(directory: Path) -> set[Path]:
    return {file.relative_to(directory) for file in directory.rglob("*") if file.is_file()}
