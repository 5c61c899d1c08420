package pop3d

import (
	"context"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/pop3"
)

// lang implements LANG (RFC 6856 §3). It lists the languages or selects one; "*" is the default.
func (s *session) lang(_ context.Context, cmd pop3.Command) error {
	tag := strings.ToLower(strings.TrimSpace(cmd.Args))
	if tag == "" {
		s.ok(i18n.New("pop3.languages", "Language list follows"))
		for _, language := range i18n.Languages() {
			s.w.Line(language + " " + i18n.New("pop3.language-name", "English").In(language))
		}
		s.w.End()
		return nil
	}
	language, ok := i18n.Match(tag)
	if !ok && tag != "*" && tag != "i-default" {
		return no("", i18n.New("pop3.unknown-language", "Unsupported language"))
	}
	s.language = language
	s.w.OK(language + " " + i18n.New("pop3.language-changed", "Language changed").In(language))
	return nil
}
