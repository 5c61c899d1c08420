package main

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// sampleModule writes a small module in a new working directory, and returns its packages.
func sampleModule(t *testing.T) []pkg {
	t.Chdir(t.TempDir())
	imports := func(dir string) string { return "import _ \"" + module + dir + "\"\n" }
	const test, build = "func TestOne(t *testing.T) {}\n", "// clustertest." + "BuildServer(\n"
	for name, text := range map[string]string{
		"go.mod":                "module " + strings.TrimSuffix(module, "/") + "\ngo 1.24\n",
		"low/low.go":            "package low\nimport _ \"embed\"\n//go:embed words.txt\nvar words string\n",
		"low/words.txt":         "",
		"low/low_test.go":       "package low\n" + test,
		"mid/mid.go":            "package mid\n" + imports("low"),
		"cmd/quorumail/main.go": "package main\n" + imports("mid"),
		"fake/fake.go":          "package fake\n",
		"user/user_test.go":     "package user_test\n" + imports("fake"),
		"browser/a_test.go":     "package browser\n" + build + test,
		"browser/b_test.go":     "package browser\nfunc TestTwo(t *testing.T) {}\n",
		"manual/manual_test.go": "package manual\nvar pages, table = \"../docs/\", \"../low/testdata/x.table\"\n",
	} {
		write(t, name, text)
	}
	all, err := loadPackages()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestAffectedPackages(t *testing.T) {
	all := sampleModule(t)
	for file, want := range map[string]string{
		"low/low.go":           "browser cmd/quorumail low mid",
		"low/deleted.go":       "browser cmd/quorumail low mid",
		"low/words.txt":        "browser cmd/quorumail low mid",
		"mid/mid.go":           "browser cmd/quorumail mid",
		"low/low_test.go":      "low",
		"low/testdata/x.eml":   "low",
		"low/testdata/x.table": "low manual",
		"fake/fake.go":         "fake user",
		"docs/setup.md":        "manual",
		"LICENSE":              "",
		"go.sum":               "browser cmd/quorumail fake low manual mid user",
	} {
		if got := strings.Join(slices.Sorted(maps.Keys(affected(all, []string{file}))), " "); got != want {
			t.Errorf("%s affects %q, want %q", file, got, want)
		}
	}
}

func TestLongTestsOfAChangeAreIncluded(t *testing.T) {
	all := sampleModule(t)
	long, err := readLongTests(write(t, "long", "[slow]\nlow\nbrowser\n"))
	if err != nil {
		t.Fatal(err)
	}
	includeLongTests(all, []string{"low/low.go", "browser/a_test.go"}, long)
	if long["low"]["TestOne"] != "" || long["browser"]["TestOne"] != "" || long["browser"]["TestTwo"] != "slow" {
		t.Errorf("left out: %v", long)
	}
}
