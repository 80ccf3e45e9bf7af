// Package webhook decodes the request bodies of a source of the kind WEBHOOK. It knows nothing of HTTP, and cluster/intake/source does the
// writing.
//
// [Read] splits a body into JSON records, and then unwraps each from the envelope of Amazon SNS if the source has that option.
//
// Invariants:
//
//   - A body that is not JSON, or has too many records, is refused as a whole before anything is stored.
//   - A well-formed record never fails the request. If its envelope cannot be unwrapped, it is parked (kept as a dead letter).
//   - A record is parked with its envelope, so that [Resend] can decode it like a new one.
//   - No URL in a message is ever fetched, not even to confirm a subscription.
package webhook

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"

	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/query/diag"
)

// Limits of a request. Beyond them it is refused.
const (
	MaxBodyBytes = 8 << 20 // unpacked
	MaxRecords   = 50_000
)

var errTooMany = diag.New(diag.Limit, diag.Span{}, "a request has at most %d records", MaxRecords).WithHint("send fewer at once")

// Read returns the records of a body: an object, an array of objects, or several of these one after another. envelope is the source's
// option of that name.
func Read(body []byte, envelope string) (source.Block, error) {
	records, err := recordsOf(bytes.TrimPrefix(body, []byte("\uFEFF")))
	if err != nil && !errors.Is(err, errTooMany) {
		err = diag.New(diag.Invalid, diag.Span{}, "the body is no JSON: %s", fault(err)).WithHint("send an object, or an array of objects")
	}
	if err != nil {
		return source.Block{Records: records}, err
	}
	return blockOf(records, envelope), nil
}

// blockOf unwraps records from their envelopes, if the source has that option.
func blockOf(records [][]byte, envelope string) source.Block {
	if envelope == "" {
		return source.Block{Records: records}
	}
	var b source.Block
	for _, notification := range records {
		if record, reason := openSNS(notification); reason != "" {
			b.Parked = append(b.Parked, source.Parked{Reason: reason, Message: string(notification)})
		} else {
			b.Records = append(b.Records, record)
			b.Sent = append(b.Sent, notification)
		}
	}
	return b
}

// fault describes a syntax error without quoting the body, which may be personal data, since SHOW SOURCES shows the text.
func fault(err error) string {
	if _, ok := errors.AsType[*json.SyntaxError](err); ok {
		return "it has a character that cannot stand there, or is nested too deeply"
	}
	return "it ends too early"
}

func recordsOf(body []byte) (records [][]byte, err error) {
	dec := json.NewDecoder(bytes.NewReader(body))
	one := func() error {
		if len(records) == MaxRecords {
			return errTooMany
		}
		var record json.RawMessage
		err := dec.Decode(&record)
		records = append(records, record)
		return err
	}
	for rest := bytes.TrimSpace(body); err == nil; rest = bytes.TrimSpace(body[dec.InputOffset():]) {
		switch {
		case len(rest) == 0 && dec.InputOffset() > 0:
			return records, nil
		case len(rest) == 0:
			return nil, io.ErrUnexpectedEOF
		case rest[0] != '[':
			err = one()
			continue
		}
		for _, err = dec.Token(); err == nil && dec.More(); {
			err = one()
		}
		if err == nil {
			_, err = dec.Token()
		}
	}
	return nil, err
}

// openSNS returns the Message of a notification, with the notification's MessageId, Timestamp and TopicArn added as keys. If there is no
// such record, it returns the reason for parking the notification.
func openSNS(notification []byte) (record []byte, reason string) {
	var n struct {
		Type, Message, Timestamp, TopicArn string
		MessageID                          string `json:"MessageId"`
	}
	if json.Unmarshal(notification, &n) != nil {
		n.Type = ""
	}
	message := bytes.TrimSpace([]byte(n.Message))
	switch {
	case n.Type == "SubscriptionConfirmation":
		return nil, "SNS asks to confirm a subscription; if the TopicArn is yours, open the SubscribeURL"
	case n.Type == "UnsubscribeConfirmation":
		return nil, "SNS says that the subscription has ended"
	case n.Type != "Notification":
		return nil, "the record is no notification of SNS; switch raw message delivery off"
	case len(message) == 0 || message[0] != '{' || !json.Valid(message):
		return nil, "the Message of the notification is no JSON object"
	}
	own, _ := json.Marshal(map[string]string{"MessageId": n.MessageID, "Timestamp": n.Timestamp, "TopicArn": n.TopicArn}) // cannot fail for strings
	// Splice the two objects as text, so that the message's values keep their exact form.
	if members := bytes.TrimSpace(message[1:]); members[0] != '}' {
		return slices.Concat(own[:len(own)-1], []byte(","), members), ""
	}
	return own, ""
}
