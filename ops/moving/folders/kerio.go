package folders

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// Kerio Connect keeps the items of a folder as .eml files in this subdirectory. That includes
// contacts and appointments.
const kerioMessages = "#msgs"

func isKerioFolder(files listing) bool {
	e := files.find(kerioMessages)
	return e != nil && e.dir
}

// kerioFolder adds a folder, and returns the files that remain to be walked.
func (w *walker) kerioFolder(files listing, in folder) listing {
	dir, index := files.find(kerioMessages), files.find("index.fld")
	rest := slices.DeleteFunc(slices.Clone(files), func(e *entry) bool { return e == dir || e.name == "#assoc" })
	items, err := dir.list()
	if err != nil {
		w.refuse(dir, err.Error())
		return rest
	}
	raw, err := readIndex(index)
	records := parseKerioIndex(string(raw))
	if err == nil && len(raw) > 0 && len(records) == 0 && len(items) > 0 {
		err = errors.New("unknown file format")
	}
	if err != nil {
		w.flagsLost(index, err)
	}
	organizer := slices.Contains([]string{"Calendar", "Contacts", "Tasks", "Notes"}, path.Base(in.name))
	b := &box{folder: folder{name: in.name, key: in.child(kerioMessages).key}, source: dir, list: w.listFiles}
	otherFlags := 0
	for _, e := range items {
		r, listed := records[strings.ToLower(trimExtension(e.name, ".eml"))]
		if r.notMail || !r.mail && isOrganizerItem(e, organizer) {
			w.notMail(e)
			continue
		}
		file := messageFile{entry: e}
		if listed {
			file.record = &r.record
		}
		if r.otherFlags {
			otherFlags++
		}
		b.files, b.bytes = append(b.files, file), b.bytes+e.size
	}
	if otherFlags > 0 {
		w.problems = append(w.problems, moving.Problem{Where: w.relative(index.path), Folder: cmp.Or(in.name, inbox), Note: true,
			Reason: "only read and unread are taken from Kerio's index, and " + strconv.Itoa(otherFlags) +
				" messages have other flags; to keep all flags, use quorumail import imap"})
	}
	if len(b.files) > 0 || len(items) == 0 && !organizer {
		w.add(b)
	}
	return rest
}

// isOrganizerItem recognizes a contact, appointment, task or note whose class the index does not
// give. The folder's name alone is not enough, because a user may file mail under "Notes".
func isOrganizerItem(e *entry, inOrganizerFolder bool) bool {
	start, _, err := readStart(e)
	if err != nil { // reported when the folder is listed
		return false
	}
	text := asText(start)
	header := mime.ParseHeader(headerOf(text))
	contentType, addressed := strings.ToLower(header.Get("Content-Type")), header.Get("To") != ""
	switch {
	case inOrganizerFolder && calendarOrContactInside().Match(text):
		return true
	case header.Get("Received") != "":
		return false
	case strings.HasPrefix(contentType, "text/vcard"), strings.HasPrefix(contentType, "text/x-vcard"):
		return true
	}
	return !addressed && (inOrganizerFolder || strings.HasPrefix(contentType, "text/calendar"))
}

var calendarOrContactInside = lazy.Regexp(`(?im)^BEGIN:(VCARD|VCALENDAR)$`)

type kerioRecord struct {
	record
	mail, notMail bool // by the item's class; neither is set if it has none
	otherFlags    bool
}

// parseKerioIndex reads lines such as "U0000002a F80000001 S1133 D43032abf CIPM.Note": the file
// name, flags, size, date and class. Kerio does not document the flags. The lowest bit is taken
// for "read", and the upper half is ignored.
func parseKerioIndex(text string) map[string]kerioRecord {
	records := map[string]kerioRecord{}
	for line := range strings.Lines(strings.TrimPrefix(text, mark)) {
		fields := map[byte]string{}
		for field := range strings.FieldsSeq(line) {
			fields[field[0]] = cmp.Or(fields[field[0]], field[1:])
		}
		bits, err := strconv.ParseUint(fields['F'], 16, 64)
		if err != nil || fields['U'] == "" {
			continue
		}
		seconds, _ := strconv.ParseInt(fields['D'], 16, 64) // 0, which is not plausible, if missing
		r := kerioRecord{record: record{date: time.Unix(seconds, 0)}, otherFlags: bits&0xfffe != 0}
		if bits&1 != 0 {
			r.flags = store.FlagSeen
		}
		class, _, _ := strings.Cut(strings.TrimPrefix(fields['C'], "IPM."), ".")
		r.notMail = slices.Contains([]string{"Appointment", "Contact", "DistList", "Task", "StickyNote", "Activity"}, class)
		r.mail = class != "" && !r.notMail
		records[strings.ToLower(fields['U'])] = r
	}
	return records
}
