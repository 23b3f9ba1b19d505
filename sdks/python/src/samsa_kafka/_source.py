"""Describes the code of a test for its trace: predicates, and the line that failed."""

import ast
import contextlib
import functools
import linecache
import traceback
from pathlib import Path

from ._control import Fields

# One more than the broker shows, so that it can tell that a text was truncated.
_MAX_LENGTH = 501


def predicate_text(predicate: object) -> str:
    """Returns the source of a lambda, or else the name of the predicate."""
    name = str(getattr(predicate, "__name__", type(predicate).__name__))
    code = getattr(predicate, "__code__", None)
    if name != "<lambda>" or code is None:
        return name[:_MAX_LENGTH]
    found = [text for line, text in _lambdas_in(code.co_filename) if line == code.co_firstlineno]
    return found[0][:_MAX_LENGTH] if len(found) == 1 else name


@functools.lru_cache(maxsize=16)
def _lambdas_in(file: str) -> list[tuple[int, str]]:
    try:
        nodes = ast.walk(ast.parse("".join(linecache.getlines(file))))
        return [(node.lineno, ast.unparse(node)) for node in nodes if isinstance(node, ast.Lambda)]
    except SyntaxError, ValueError:
        return []


def failed_line(error: BaseException, test_file: Path) -> Fields | None:
    """Returns the innermost line of the error's traceback that is in the test's file."""
    for frame in reversed(traceback.extract_tb(error.__traceback__)):
        if Path(frame.filename) == test_file and frame.lineno:
            with contextlib.suppress(ValueError):
                test_file = test_file.relative_to(Path.cwd())
            return {"file": str(test_file), "line": frame.lineno, "code": frame.line or ""}
    return None
