package lazy

import "testing"

func TestRegexpIsCompiledOnce(t *testing.T) {
	digits := Regexp(`^\d+$`)
	if first := digits(); first != digits() || !first.MatchString("42") || first.MatchString("4x") {
		t.Errorf("got %v", first)
	}
}

func TestWrongRegexpFailsInTestsWithoutBeingUsed(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	Regexp(`(`)
}
