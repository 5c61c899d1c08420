// Package vcard converts contacts between JSContact (RFC 9553) and the files that other programs
// import and export: vCard and CSV.
//
// Data flow: Read takes a file in vCard 2.1, 3.0 or 4.0, or in the CSV of Outlook, Google,
// Thunderbird or a spreadsheet. Each record becomes a list of vCard properties (property.go, csv.go)
// and then a Card, following RFC 9555 (tocard.go). Properties without a field in Card are kept in
// vCardProps. AppendVCard and AppendCSV go the other way (fromcard.go). Nothing is stored, and there
// are no goroutines.
//
// Programs record groups in several ways. Read turns all of them into Card.Groups, and the writers
// use categories, which every program either imports or ignores.
//
// CardDAV needs conversions that lose nothing, which Document has:
//
//	vCard ─ Parse ─► Document ─ JSContact ─► JSON object ─ FromJSContact ─► Document ─ Encode ─► vCard
//
// The conversion to JSContact works on vCard 4.0 (versions.go), by the table in mapping.go. Other
// properties and parameters are kept in vCardProps and vCardParams. FromJSContact converts its own
// result back, and adds a JSPROP property for each value that did not return (jsprop.go). Filter is
// the filter of a CardDAV query.
package vcard
