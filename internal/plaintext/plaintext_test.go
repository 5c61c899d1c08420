package plaintext

import "testing"

func TestChecks(t *testing.T) {
	for _, tc := range []struct {
		text             string
		ascii, printable bool
	}{{"", true, true}, {"a ~", true, true}, {"a\t", true, false}, {"\x7f", true, false}, {"é", false, false}, {"\xff", false, false}} {
		if IsASCII(tc.text) != tc.ascii || IsASCII([]byte(tc.text)) != tc.ascii {
			t.Errorf("IsASCII(%q) is not %v", tc.text, tc.ascii)
		}
		if IsPrintableASCII(tc.text) != tc.printable {
			t.Errorf("IsPrintableASCII(%q) is not %v", tc.text, tc.printable)
		}
	}
}

func TestConversions(t *testing.T) {
	for i, tc := range []struct{ got, want string }{
		{ReplaceControls("a\r\né\x7f", '?'), "a??é?"},
		{ReplaceControls("a\r\nb", -1), "ab"},
		{ToPrintableASCII("a\né"), "a??"},
		{Quote(`a"\`), `"a\"\\"`},
		{Truncate("aé", 3), "aé"},
		{Truncate("aé", 2), "a"},
		{Truncate("aé", -1), ""},
		{UpperFirst("ab"), "Ab"},
		{UpperFirst("é"), "é"},
		{UpperFirst(""), ""},
	} {
		if tc.got != tc.want {
			t.Errorf("case %d: got %q, want %q", i, tc.got, tc.want)
		}
	}
}
