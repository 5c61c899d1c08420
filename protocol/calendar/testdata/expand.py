"""Expands rules with python3-dateutil for TestAgreesWithDateutil.

Each line of the input is: DTSTART RRULE FROM TO. Each line of the output has the occurrences from
FROM until before TO, without DTSTART.
"""
import datetime
import sys

from dateutil import rrule


def occurrences(start, text, first, end):
    # dateutil looks for the next occurrence until MAXYEAR. Its weeks can begin in the year before.
    datetime.MAXYEAR = end.year + 1
    parts = dict(part.split("=") for part in text.split(";"))
    left = int(parts.pop("COUNT", sys.maxsize)) - 1
    try:
        for t in rrule.rrulestr(";".join(map("=".join, parts.items())), dtstart=start):
            if t >= end or left == 0:
                return
            if t > start:
                left -= 1
                if t >= first:
                    yield t
    except ValueError as error:
        if "empty" not in str(error):  # INTERVAL never reaches BYHOUR, BYMINUTE or BYSECOND
            raise


for line in sys.stdin:
    start, text, first, end = line.split()
    start, first, end = map(datetime.datetime.fromisoformat, (start, first, end))
    print(*(t.isoformat() for t in occurrences(start, text, first, end)))
