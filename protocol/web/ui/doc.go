// Package ui serves the webmail and the admin UI. Their sources are in src; dist holds the embedded
// files that "make page" builds from them.
//
// Data flow: a browser loads index.html, which is the same in every version, and page.js, which
// contains everything that the first screen needs. page.js then requests more.js of its own
// version. A node with another version rejects that request, so a page never mixes two versions
// (ADR 0108). The admin UI at /admin/ is a separate page with one script, admin.js (ADR 0113).
// The calendar is a third script, calendar.js, which is requested in the same way when the user
// opens it. Package web sets the security headers. Nothing is stored here.
//
// The PDF viewer is a third page, pdf.html, which runs only in a sandboxed frame (pdf.go). Its
// sources are in pdf, and ".ci/page pdf" builds it.
//
// App: the manifest and the files in icons make webmail installable. worker.js is a service worker
// that only shows notifications. It handles no requests and caches nothing (ADR 0148).
//
// Translations: English labels are in the source, in calls of words (src/core/words.ts). The build
// copies their translations from internal/i18n/locales/LANGUAGE/{webmail,adminui} into the script
// that uses them, and adds the translations of server messages to admin.js. Run "make page" after
// changing a catalogue.
//
// API types: src/admin/api.gen.ts is generated from the OpenAPI description of the admin API:
//
//	go test ./protocol/web/ui -run TestAPITypesAreCurrent -update
//
// Goroutines: none.
package ui
