"""A small client of Muster: queries, a writer that batches and retries safely, and a watch that resumes.

    with muster.Client("http://127.0.0.1:7070", base="shop") as client:
        print(client.query("COUNT country = $1", ["PL"]).rows)
"""

from ._client import Client
from ._errors import MusterError, Rejection, WriteError
from ._query import quote_name
from ._report import Note, Totals
from ._result import Column, Result
from ._watch import ChangeLine, WatchLine
from ._writer import Writer

__all__ = ["ChangeLine", "Client", "Column", "MusterError", "Note", "Rejection", "Result", "Totals", "WatchLine", "WriteError", "Writer", "quote_name"]
