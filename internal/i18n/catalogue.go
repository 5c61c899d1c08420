package i18n

import (
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"sync"
)

// English is the language of the source, and the fallback.
const English = "en"

//go:embed locales/*/*.json stored/*.json
var files embed.FS

// catalogues returns the translations by language and code.
var catalogues = sync.OnceValue(func() map[string]map[string]string {
	all := map[string]map[string]string{}
	for _, language := range Languages()[1:] {
		all[language] = load[string]("locales/" + language)
	}
	return all
})

// load merges the JSON objects in a folder. They are embedded, so an error is a bug.
func load[V any](dir string) map[string]V {
	merged := map[string]V{}
	names, _ := fs.Glob(files, dir+"/*.json")
	for _, name := range names {
		raw, _ := files.ReadFile(name)
		if err := json.Unmarshal(raw, &merged); err != nil {
			panic(fmt.Sprintf("i18n: %s: %v", name, err))
		}
	}
	return merged
}

// Languages returns English and then the languages that have a catalogue. It loads none of them,
// because every start of the program calls it.
func Languages() []string {
	all := []string{English}
	folders, _ := files.ReadDir("locales") // embedded, so it exists
	for _, folder := range folders {
		all = append(all, folder.Name())
	}
	return all
}

// Match returns the supported language for a tag such as "vi-VN". If there is none, it returns
// English and false.
func Match(tag string) (language string, ok bool) {
	language, _, _ = strings.Cut(strings.ToLower(strings.TrimSpace(tag)), "-")
	if language == English || catalogues()[language] != nil {
		return language, true
	}
	return English, false
}
