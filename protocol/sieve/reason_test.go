package sieve

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestEveryReasonHasItsVietnamese(t *testing.T) {
	said := regexp.MustCompile(`(?:reasonf\(|\.fail\(|term\(|errorAt\([\w.]+, |\{name: )("(?:[^"\\]|\\.)*"|` + "`[^`]*`)")
	verbs, words := regexp.MustCompile(`%[.\d]*\w`), regexp.MustCompile(`\w\w | \w\w`)
	files, _ := filepath.Glob("*.go")
	for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range said.FindAllSubmatch(source, -1) {
			if english, _ := strconv.Unquote(string(found[1])); words.MatchString(english) && inVietnamese[english] == "" {
				t.Errorf("%s: %q is not in vietnamese.go", file, english)
			}
		}
	}
	for english, vietnamese := range inVietnamese {
		if !slices.Equal(verbs.FindAllString(english, -1), verbs.FindAllString(vietnamese, -1)) {
			t.Errorf("%q takes other arguments than %q", vietnamese, english)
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
