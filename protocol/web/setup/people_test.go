package setup

import (
	"regexp"
	"testing"

	"github.com/quorumail/quorumail/internal/i18n"
)

func TestEveryTextOfThePageIsTranslated(t *testing.T) {
	page, _ := files.ReadFile("page.html")
	texts := regexp.MustCompile(`\.Say "([^"]*)"`).FindAllSubmatch(page, -1)
	if len(texts) == 0 {
		t.Fatal("no texts found in page.html")
	}
	for _, language := range i18n.Languages()[1:] {
		for _, text := range texts {
			if lang(language).Say(string(text[1]), "") == "" {
				t.Errorf("locales/%s lacks setup-page.%s", language, text[1])
			}
		}
	}
}
