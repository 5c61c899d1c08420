"""Uses python3-caldav as its manual describes. See davClient in davclients_test.go."""

import json
import sys
from datetime import datetime, timezone
from os import environ as env
from pathlib import Path

import caldav
from caldav.lib.error import NotFoundError


def login(user, password):
    return caldav.DAVClient(env["DAV_URL"], username=user, password=password).principal()


def march(day, hour=0):
    return datetime(2040, 3, day, hour, tzinfo=timezone.utc)


def invite(organizer, uid, attendees):
    meeting = env["DAV_EVENT"].replace("UID:own", "UID:" + uid).replace("event-own", uid).replace("20400102", "20400305")
    organizer.calendars()[0].save_with_invites(meeting, attendees)


def answers(principal, uid):
    event = principal.calendars()[0].event_by_uid(uid).vobject_instance.vevent
    return {a.value.removeprefix("mailto:"): a.params["PARTSTAT"][0] for a in event.attendee_list}


def sync(state):
    """Applies the changes since the saved token to the saved objects."""
    changes = calendar.objects_by_sync_token(state.get("token"))
    for changed in changes:
        try:
            state["objects"][str(changed.url)] = changed.load().data
        except NotFoundError:
            del state["objects"][str(changed.url)]
    state["token"] = changes.sync_token
    saved.write_text(json.dumps(state))
    print(*state["objects"].values())


def before():
    assert me.client.check_scheduling_support()
    calendar.save_event(env["DAV_EVENT"])
    invite(me, "planning", [colleague, room])
    assert answers(me, "planning") == {env["DAV_COLLEAGUE"]: "NEEDS-ACTION", room: "ACCEPTED"}
    sync({"objects": {}})


def after():
    own = calendar.event_by_uid("own")
    own.data = own.data.replace("own-1", "own-2")
    own.save()

    [invitation] = [item for item in colleague.schedule_inbox().get_items() if item.is_invite_request()]
    invitation.accept_invite()
    assert answers(me, "planning") == {env["DAV_COLLEAGUE"]: "ACCEPTED", room: "ACCEPTED"}
    invite(colleague, "rival", [me, room])
    assert answers(colleague, "rival")[room] == "DECLINED"

    busy = calendar.freebusy_request(march(1), march(31)).data
    assert "20400305T090000Z/" in busy, busy
    check_free_busy_of_others()
    use_a_new_calendar()
    sync(json.loads(saved.read_text()))


def check_free_busy_of_others():
    # The library sends the request, but takes the answer for a multistatus, which it is not (RFC 6638, section 10.1).
    responses, post = [], me.client.post
    me.client.post = lambda *args, **options: responses.append(post(*args, **options)) or responses[-1]
    try:
        me.freebusy_request(march(1), march(31), [colleague, room])
    except AssertionError:
        pass
    periods = [data.text for data in responses[0].tree.iter("{urn:ietf:params:xml:ns:caldav}calendar-data")]
    assert len(periods) == 2 and all("20400305T090000Z/" in p for p in periods), responses[0].raw


def use_a_new_calendar():
    work = me.make_calendar(name="Công việc")
    assert me.calendar(name="Công việc").get_display_name() == "Công việc"
    work.save_event(dtstart=march(1, 9), dtend=march(1, 10), summary="weekly", rrule={"FREQ": "WEEKLY"})
    assert len(work.search(start=march(2), end=march(20), event=True, expand=True)) == 2
    assert work.search(start=march(2), end=march(7), event=True) == []
    work.save_todo(summary="report")
    [task] = work.todos()
    task.complete()
    assert work.todos() == [] and len(work.todos(include_completed=True)) == 1
    work.delete()
    assert len(me.calendars()) == 1


me = login(env["DAV_USER"], env["DAV_PASSWORD"])
colleague = login(env["DAV_COLLEAGUE"], env["DAV_COLLEAGUE_PASSWORD"])
room = env["DAV_ROOM"]
calendar = me.calendars()[0]
saved = Path("state.json")
{"before": before, "after": after}[sys.argv[1]]()
