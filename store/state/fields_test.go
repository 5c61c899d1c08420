package state

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/quorumail/quorumail/store/storepb"
)

// A node stops at a command with a field that it does not know. So each field that the release before lacks must keep its command out of the log until
// all nodes are upgraded, wherever in the command it stands.
func TestNewFieldsNeedTheNewVersion(t *testing.T) {
	for version := uint32(5); version < CommandVersion; version++ {
		testFieldsAfter(t, version)
	}
}

// fieldsOfVersion returns the fields that store.proto had in a closed format, as "Message.field".
func fieldsOfVersion(t *testing.T, version uint32) map[string]bool {
	raw, err := os.ReadFile(fmt.Sprintf("testdata/version%d-fields.txt", version))
	if err != nil {
		t.Fatal(err)
	}
	return setOf(strings.Fields(string(raw)))
}

func testFieldsAfter(t *testing.T, version uint32) {
	old, c, tried := fieldsOfVersion(t, version), &storepb.Command{}, 0
	setEachField(c.ProtoReflect(), func(f protoreflect.FieldDescriptor) {
		if old[string(f.Parent().Name()+"."+f.Name())] {
			return
		}
		if tried++; Needs(c) <= version {
			t.Errorf("%s is new, and goes into a log of version %d: %v", f.FullName(), Needs(c), c)
		}
	})
	if tried == 0 && version < CommandVersion-1 { // the newest version begins without fields of its own
		t.Error("no field is new")
	}
}

// setEachField gives one field after the other a value, at any depth, and calls look while it has it.
func setEachField(m protoreflect.Message, look func(protoreflect.FieldDescriptor)) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		var v protoreflect.Value
		switch {
		case f.IsList():
			list := m.Mutable(f).List()
			v = list.NewElement()
			list.Append(v)
		case f.Message() != nil:
			v = m.Mutable(f)
		default:
			m.Set(f, protoreflect.ValueOf(someValue[f.Kind()]))
		}
		if look(f); f.Message() != nil {
			setEachField(v.Message(), look)
		}
		m.Clear(f)
	}
}

var someValue = map[protoreflect.Kind]any{protoreflect.BoolKind: true, protoreflect.StringKind: "x", protoreflect.BytesKind: []byte("x"),
	protoreflect.Int32Kind: int32(1), protoreflect.Int64Kind: int64(1), protoreflect.Uint32Kind: uint32(1), protoreflect.Uint64Kind: uint64(1)}
