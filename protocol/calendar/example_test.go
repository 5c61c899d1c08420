package calendar_test

import (
	"fmt"
	"log"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
)

func Example() {
	object, err := calendar.ParseObject([]byte(`BEGIN:VCALENDAR
BEGIN:VEVENT
UID:weekly@example.org
SUMMARY:Planning
DTSTART;TZID=Europe/Berlin:20270104T090000
DURATION:PT1H
RRULE:FREQ=WEEKLY
EXDATE;TZID=Europe/Berlin:20270315T090000
END:VEVENT
END:VCALENDAR`))
	if err != nil {
		log.Fatal(err)
	}
	march := calendar.Range{Start: time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC), End: time.Date(2027, 4, 1, 0, 0, 0, 0, time.UTC)}
	instances, err := object.Instances(march, calendar.Options{})
	if err != nil {
		log.Fatal(err)
	}
	for _, in := range instances {
		fmt.Println(in.Start.Format("Jan 2 15:04 MST"), in.Item.Text("SUMMARY"))
	}
	// Output:
	// Mar 1 08:00 UTC Planning
	// Mar 8 08:00 UTC Planning
	// Mar 22 08:00 UTC Planning
	// Mar 29 07:00 UTC Planning
}
