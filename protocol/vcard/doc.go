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
package vcard
