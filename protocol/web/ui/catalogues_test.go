package ui_test

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node"
)

const locales = "../../../internal/i18n/locales"

const literal = `'(?:[^'\\\n]|\\.)*'`

var (
	// A call of words (src/core/words.ts), and one of its entries.
	labelTable = regexp.MustCompile(`(?s)\bwords\('([\w.]+)', \{\n(.*?)\n *\}\)`)
	labelEntry = regexp.MustCompile(`(\w+|` + literal + `):\s+(` + literal + `|\[\s*` + literal + `,\s+` + literal + `,?\s*\]),`)

	placeholder  = regexp.MustCompile(`\{\d+\}`)
	pluralSuffix = regexp.MustCompile(`\.(zero|one|two|few|many)$`)
)

// englishLabels returns the labels in the source by code. A value is the source text of the entry.
func englishLabels(t *testing.T) map[string]string {
	labels := map[string]string{}
	must(t, filepath.WalkDir("src", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		source, err := os.ReadFile(path)
		tables := labelTable.FindAllStringSubmatch(string(source), -1)
		if len(tables) != strings.Count(string(source), " words(") && path != filepath.FromSlash("src/core/words.ts") {
			t.Errorf("%s has a call of words that this test cannot read", path)
		}
		for _, table := range tables {
			if rest := strings.TrimSpace(labelEntry.ReplaceAllString(table[2], "")); rest != "" {
				t.Errorf("%s: table %s has an entry that is not a literal: %s", path, table[1], rest)
			}
			for _, label := range labelEntry.FindAllStringSubmatch(table[2], -1) {
				code := table[1] + "." + strings.Trim(label[1], "'")
				if labels[code] != "" {
					t.Errorf("%s: the code %s is used twice", path, code)
				}
				labels[code] = label[2]
			}
		}
		return err
	}))
	return labels
}

// translatedLabels returns the labels of one language by code.
func translatedLabels(t *testing.T, language string) map[string]string {
	labels := map[string]string{}
	files, err := filepath.Glob(filepath.Join(locales, language, "*", "*.json"))
	must(t, err)
	for _, file := range files {
		raw, err := os.ReadFile(file)
		must(t, err)
		must(t, json.Unmarshal(raw, &labels))
	}
	return labels
}

func TestLabelsAreTranslated(t *testing.T) {
	english := englishLabels(t)
	languages, err := os.ReadDir(locales)
	must(t, err)
	for _, language := range languages {
		translated := translatedLabels(t, language.Name())
		for code, text := range english {
			if translated[code] == "" {
				t.Errorf("%s has no translation of %s: %s", language.Name(), code, text)
			}
		}
		for code, translation := range translated {
			text, ok := english[code]
			if !ok {
				text, ok = english[pluralSuffix.ReplaceAllString(code, "")]
			}
			if !ok {
				t.Errorf("%s translates %s, which is not in the source", language.Name(), code)
			}
			for _, arg := range placeholder.FindAllString(translation, -1) {
				if !strings.Contains(text, arg) {
					t.Errorf("%s: %s has no argument for %s", language.Name(), code, arg)
				}
			}
		}
	}
}

func TestScriptsHaveOnlyTheirOwnTranslations(t *testing.T) {
	page, more, admin := served("/page.js", nil).Body.String(), served("/more.js", nil).Body.String(), served("/admin.js", nil).Body.String()
	calendar := served("/calendar.js", nil).Body.String()
	for code := range englishLabels(t) {
		key := `"` + code + `":`
		inWebmail := strings.Contains(page, key) || strings.Contains(more, key) || strings.Contains(calendar, key)
		if forAdmin := strings.HasPrefix(code, "admin."); inWebmail == forAdmin || forAdmin && !strings.Contains(admin, key) {
			t.Errorf("the translation of %s is missing from dist or in the wrong script; run: make page", code)
		}
	}
}

func TestEverySettingHasALabel(t *testing.T) {
	labels, settings := englishLabels(t), map[string]bool{}
	for _, s := range config.Settings() {
		settings[s.StandardName] = true
		if labels["admin.settings.labels."+s.StandardName] == "" {
			t.Errorf("src/admin/settings/labels.ts has no label for %s", s.StandardName)
		}
		if s.Type != "choice" {
			continue
		}
		for choice := range strings.SplitSeq(s.RangeMessage().Text, ", ") {
			if labels["admin.settings.choices."+s.StandardName+"."+choice] == "" {
				t.Errorf("src/admin/settings/words.ts has no label for the choice %s of %s", choice, s.StandardName)
			}
		}
	}
	for code := range labels {
		if name, ok := strings.CutPrefix(code, "admin.settings.labels."); ok && !settings[name] {
			t.Errorf("src/admin/settings/labels.ts has a label for %s, which is not a setting", name)
		}
	}
}

func TestEveryAuditedMethodHasLabels(t *testing.T) {
	const file = "src/admin/audit/words.ts"
	labels := englishLabels(t)
	for _, r := range node.Resources() { // their descriptions have the labels
		for _, verb := range r.Methods() {
			labels["admin.audit.methods."+verb.Method] = verb.Label.Text
			for _, f := range r.Fields {
				labels[verb.Method+" "+f.Name] = f.Label.Text
			}
		}
	}
	for route, item := range describeAPI(t).Paths {
		method := strings.TrimPrefix(route, "/")
		if item.Post.Effect != "reads" && labels["admin.audit.methods."+method] == "" {
			t.Errorf("%s lacks %s: %s", file, method, item.Post.Summary)
		}
		for _, field := range item.Post.AuditedFields {
			if labels["admin.audit.fields."+field]+labels[method+" "+field] == "" {
				t.Errorf("%s lacks the field %s of %s", file, field, method)
			}
		}
	}
}
