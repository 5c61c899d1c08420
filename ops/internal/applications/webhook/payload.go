package webhook

import (
	"crypto/rand"
	"encoding/hex"
	"time"

	"github.com/quorumail/quorumail/store/storepb"
)

// typePrefix turns a stored event type into that of a payload.
const typePrefix = "mail."

// payload is the body of a request. Applications rely on the names; docs/webhooks.md lists them.
type payload struct {
	ID        string    `json:"id"`
	Type      string    `json:"type"`
	Timestamp time.Time `json:"timestamp"`
	Data      any       `json:"data"`
}

type mailData struct {
	QueueID           string `json:"queue_id"`
	MessageID         string `json:"message_id"`
	Sender            string `json:"sender"`
	Recipient         string `json:"recipient"`
	OriginalRecipient string `json:"original_recipient,omitempty"`
	Account           string `json:"account,omitempty"`
	Size              int64  `json:"size"`
	Code              uint32 `json:"code"`
	Status            string `json:"status"`
	Reply             string `json:"reply"`
	RemoteServer      string `json:"remote_server,omitempty"`
	Mailbox           string `json:"mailbox,omitempty"`
	UID               uint32 `json:"uid,omitempty"`
	UIDValidity       uint32 `json:"uid_validity,omitempty"`
}

func eventID(raw []byte) string { return "evt_" + hex.EncodeToString(raw) }

func mailPayload(e *storepb.WebhookEvent) payload {
	return payload{eventID(e.Id), typePrefix + e.Type, timeOf(e.UnixMs), mailData{
		QueueID: e.QueueId, MessageID: e.MessageId, Size: e.RawBytes,
		Sender: e.Sender, Recipient: e.Recipient, OriginalRecipient: e.OriginalRecipient, Account: e.Account,
		Code: e.Code, Status: e.Status, Reply: e.Reply, RemoteServer: e.Peer,
		Mailbox: e.Mailbox, UID: e.Uid, UIDValidity: e.UidValidity}}
}

func testPayload(name string, now time.Time) payload {
	id := make([]byte, 16)
	_, _ = rand.Read(id) // never fails
	return payload{eventID(id), "webhook.test", timeOf(now.UnixMilli()), map[string]string{"webhook": name}}
}

// timeOf returns the zero time for 0.
func timeOf(unixMs int64) time.Time {
	if unixMs == 0 {
		return time.Time{}
	}
	return time.UnixMilli(unixMs).UTC()
}
