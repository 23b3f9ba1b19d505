"""Runs the snippets of docs/reference/python.md, and the example project."""

import os
import re
from pathlib import Path

from support import CHECKOUT, PYTEST, Project

# The stage released-manual sets this to a folder with the pages of a release.
MANUAL = Path(os.environ.get("TEST_MANUAL", CHECKOUT))
PAGE = (MANUAL / "docs" / "reference" / "python.md").read_text()
EXAMPLE = CHECKOUT / "examples" / "testing" / "pytest"


def snippets(language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)


def test_the_snippets_pass(project: Project) -> None:
    project.write("pyproject.toml", "\n".join(snippets("toml")))
    project.write("billing.py", (EXAMPLE / "billing.py").read_text())
    tests = 0
    for number, snippet in enumerate(snippets("python")):
        project.write(f"test_{number}.py", snippet)
        tests += snippet.count("def test_")
    assert tests >= 5
    assert f"{tests} passed" in project.run(*PYTEST)


def test_the_example_passes(project: Project) -> None:
    project.run(*PYTEST, str(EXAMPLE), PYTHONDONTWRITEBYTECODE="1")
