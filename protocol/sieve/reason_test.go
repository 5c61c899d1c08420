package sieve

import (
	"regexp/syntax"
	"testing"

	"github.com/quorumail/quorumail/internal/i18n"
)

// The tests of package i18n check the other messages.
func TestEveryTermIsTranslated(t *testing.T) {
	terms := []string{"command", "test", string(aNumber), string(aString), string(aList),
		string(syntax.ErrMissingBracket), string(syntax.ErrMissingParen), string(syntax.ErrUnexpectedParen), string(syntax.ErrInvalidUTF8)}
	for _, known := range []map[string]*definition{commands, tests} {
		for _, def := range known {
			for _, p := range def.positional {
				terms = append(terms, p.name)
			}
		}
	}
	for _, language := range i18n.Languages()[1:] {
		for _, english := range terms {
			if m := term(english); m.In(language) == english {
				t.Errorf("locales/%s lacks %s", language, m.Code)
			}
		}
	}
}

func TestReasonsInVietnamese(t *testing.T) {
	for source, want := range map[string]string{
		`kep;`:                        `không có lệnh "kep"`,
		`keep`:                        `cần ";" hoặc "{", nhưng lại gặp phần cuối tập lệnh`,
		`if anyof ("a name") {}`:      `trong danh sách điều kiện: cần một tên hoặc dấu phẩy hoặc dấu đóng danh sách, nhưng lại gặp chuỗi`,
		`fileinto;`:                   `fileinto: thiếu một chuỗi cho tên thư mục`,
		`fileinto :copy "a";`:         `fileinto: :copy cần có require "copy" ở đầu tập lệnh`,
		`if header :regex "a" "(" {}`: `header: biểu thức chính quy sai ở "(": thiếu dấu ) để đóng`,
		`redirect "the keys${a}";`:    `redirect: "the keys" không phải là địa chỉ thư`,
		`if not ihave "x" { kep; }`:   `không có lệnh "kep"`,
	} {
		script, err := Compile("s", `require ["fileinto", "regex", "variables", "ihave"];`+source)
		if err == nil {
			result, _ := Run(input(messageA), script)
			err = result.Failure
		}
		if got := err.(*Error).Reason.Vietnamese; got != want {
			t.Errorf("%s:\n got %s\nwant %s", source, got, want)
		}
	}
}
