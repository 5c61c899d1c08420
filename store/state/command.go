package state

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store/storepb"
)

// Field numbers of store.proto that lead to an inline body.
const (
	fieldCommandAddMessage = 16
	fieldAddMessageBody    = 1
	fieldBodyRefInline     = 4
)

// decodeCommand is proto.Unmarshal, except that an inline body, which is most of a delivery, is a
// slice of raw instead of a copy.
func decodeCommand(raw []byte) (*storepb.Command, error) {
	if c := decodeInlineDelivery(raw); c != nil {
		return c, nil
	}
	c := &storepb.Command{}
	return c, proto.Unmarshal(raw, c)
}

// decodeInlineDelivery returns nil unless raw is a valid AddMessage command with an inline body.
func decodeInlineDelivery(raw []byte) *storepb.Command {
	command, ok := cutField(raw, fieldCommandAddMessage)
	if !ok {
		return nil
	}
	message, ok := cutField(command.value, fieldAddMessageBody)
	if !ok {
		return nil
	}
	body, ok := cutField(message.value, fieldBodyRefInline)
	if !ok {
		return nil
	}
	c, add, ref := &storepb.Command{}, &storepb.AddMessage{}, &storepb.BodyRef{}
	if !command.decodeRest(c) || !message.decodeRest(add) || !body.decodeRest(ref) || c.Op != nil {
		return nil
	}
	c.Op, add.Body, ref.Inline = &storepb.Command_AddMessage{AddMessage: add}, ref, body.value
	return c
}

// cutMessage is an encoded message, split around the value of one field.
type cutMessage struct{ before, value, after []byte }

// cutField reports whether raw has exactly one field of that number, which is length-delimited.
func cutField(raw []byte, field protowire.Number) (cut cutMessage, found bool) {
	for at := 0; at < len(raw); {
		number, kind, tagBytes := protowire.ConsumeTag(raw[at:])
		if tagBytes < 0 {
			return cut, false
		}
		rest := raw[at+tagBytes:]
		valueBytes := protowire.ConsumeFieldValue(number, kind, rest)
		if valueBytes < 0 || number == field && (found || kind != protowire.BytesType) {
			return cut, false
		}
		if number == field {
			value, _ := protowire.ConsumeBytes(rest)
			cut, found = cutMessage{raw[:at], value[:len(value):len(value)], rest[valueBytes:]}, true
		}
		at += tagBytes + valueBytes
	}
	return cut, found
}

// decodeRest decodes the other fields, and reports whether they are valid.
func (c cutMessage) decodeRest(into proto.Message) bool {
	merge := proto.UnmarshalOptions{Merge: true}
	return merge.Unmarshal(c.before, into) == nil && merge.Unmarshal(c.after, into) == nil
}
