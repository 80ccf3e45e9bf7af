"""Fails if the modules of the client for Python import each other in a circle. Imports of types count."""

import ast
from graphlib import TopologicalSorter
from pathlib import Path


def imported_by(module: Path) -> set[str]:
    nodes = ast.walk(ast.parse(module.read_text(encoding="utf-8")))
    return {node.module or "__init__" for node in nodes if isinstance(node, ast.ImportFrom) and node.level > 0}


if __name__ == "__main__":
    package = Path(__file__).parent.parent / "python" / "muster"
    TopologicalSorter({module.stem: imported_by(module) for module in package.glob("*.py")}).prepare()
