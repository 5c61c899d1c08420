package vcard

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

// CSVHeader begins a CSV file. It has Outlook's headings, which Google and Thunderbird also know, and
// the byte-order mark without which Excel misreads UTF-8.
const CSVHeader = "\uFEFFLast Name,First Name,Middle Name,Title,Suffix,Display Name,Nickname,E-mail Address,E-mail 2 Address,E-mail 3 Address," +
	"Mobile Phone,Business Phone,Home Phone,Business Fax,Other Phone,Company,Department,Job Title," +
	"Business Street,Business City,Business State,Business Postal Code,Business Country/Region," +
	"Home Street,Home City,Home State,Home Postal Code,Home Country/Region,Web Page,Birthday,Notes,Categories\r\n"

var (
	// A spreadsheet would run a cell that begins like a formula. Phone numbers and dates are harmless.
	formula        = lazy.Regexp(`^[=+\-@\t\r]`)
	harmless       = lazy.Regexp(`^[+\-][\d ().:\-+]*$`)
	guardedFormula = lazy.Regexp(`^'([=+\-@])`)
)

// AppendCSV appends the row of a card. CSV has no room for photos and for rarer properties.
func AppendCSV(b []byte, c *Card) []byte {
	organization := []string{""}
	if all := c.Organizations.inOrder(); len(all) > 0 {
		organization = all[0].organizationFields()
	}
	emails := append(values(c.Emails, func(e *Entry) string { return e.Address }), "", "")
	row := slices.Concat(c.nameFields(),
		[]string{c.FullName(), strings.Join(values(c.Nicknames, func(e *Entry) string { return e.Name }), ", ")},
		emails[:2], []string{several(emails[2:])}, c.phoneCells(),
		[]string{organization[0], strings.Join(organization[1:], ", "), strings.Join(values(c.Titles, func(e *Entry) string { return e.Name }), ", ")},
		c.addressCells(false), c.addressCells(true),
		[]string{several(values(c.Links, func(e *Entry) string { return e.URI })), c.birthday(),
			strings.Join(values(c.Notes, func(e *Entry) string { return e.Note }), "\n"), strings.Join(c.Groups, ";")})
	for i, cell := range row {
		if formula().MatchString(cell) && !harmless().MatchString(cell) {
			row[i] = "'" + cell
		}
	}
	out := bytes.NewBuffer(b)
	w := csv.NewWriter(out)
	w.UseCRLF = true
	_ = w.WriteAll([][]string{row}) // it writes to memory
	return out.Bytes()
}

func values(entries Entries, of func(*Entry) string) (list []string) {
	for _, e := range entries.inOrder() {
		list = append(list, of(e))
	}
	return list
}

// several joins the values that share a cell, as Google does.
func several(list []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(list), func(s string) bool { return s == "" }), " ::: ")
}

func (c *Card) phoneCells() []string {
	const mobile, business, home, fax, other = 0, 1, 2, 3, 4
	cells := make([]string, other+1)
	for _, e := range c.Phones.inOrder() {
		i := other
		switch {
		case e.Features["fax"]:
			i = fax
		case e.Features["mobile"]:
			i = mobile
		case e.Contexts["work"]:
			i = business
		case e.Contexts["private"]:
			i = home
		}
		cells[i] = several([]string{cells[i], e.Number})
	}
	return cells
}

// addressCells returns the street, city, state, postal code and country of the first such address.
func (c *Card) addressCells(private bool) []string {
	for _, e := range c.Addresses.inOrder() {
		if fields := e.addressFields(); e.Contexts["private"] == private {
			return append([]string{strings.TrimSpace(strings.Join(fields[:3], " "))}, fields[3:]...)
		}
	}
	return make([]string, 5)
}
