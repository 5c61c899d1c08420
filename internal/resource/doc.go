// Package resource describes a kind of object that administrators list, show, set and remove.
//
// Data flow: a feature describes its resource once, and ops/node lists it. The admin API derives
// roles, audit entries and OpenAPI from the description (admin.Server.DescribeResource). The CLI
// derives commands and flags, siteconfig a section of "apply", and the admin UI a table and a form.
// The feature writes the handlers, unless the resource is a scoped.Setting.
//
// Goroutines: none.
package resource
