package config

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/dsn"
)

// languagesSetting is an order of languages: at least one, and each once.
func languagesSetting(name, doc string, value ...dsn.Language) SettingOf[[]dsn.Language] {
	format := func(list []dsn.Language) string {
		var words []string
		for _, l := range list {
			words = append(words, string(l))
		}
		return strings.Join(words, ", ")
	}
	known := dsn.Languages()
	parse := func(s string) (list []dsn.Language, err error) {
		for word := range strings.SplitSeq(strings.ToLower(s), ",") {
			l := dsn.Language(strings.TrimSpace(word))
			if !slices.Contains(known, l) || slices.Contains(list, l) {
				return nil, i18n.Errorf(nil, "config.bad-languages", "%q is not a valid language list: give one or more of %s, each once, separated by commas", s, format(known))
			}
			list = append(list, l)
		}
		return list, nil
	}
	return newSetting(name, "languages", value, i18n.New("config.language-range", "some of %s", format(known)), doc, parse, func([]dsn.Language) error { return nil }, format)
}
