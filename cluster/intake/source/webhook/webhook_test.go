package webhook

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

const notification = `{"Type":"Notification","MessageId":"m","Timestamp":"t","TopicArn":"a","Message":"{\"n\": 1}"}`

func TestRead(t *testing.T) {
	for _, c := range []struct{ body, envelope, want string }{
		{`{"a":1}`, "", `{"a":1}`},
		{" [{\"a\":1},\n7] {} []\n", "", `{"a":1}|7|{}`},
		{notification, "sns", `{"MessageId":"m","Timestamp":"t","TopicArn":"a","n": 1}`},
		{`{"Type":"SubscriptionConfirmation"}`, "sns", "SNS asks to confirm"},
		{`{"Type":"Notification","Message":"hello"}`, "sns", "no JSON object"},
		{``, "", "ends too early"},
		{`[{"a":1}`, "", "no JSON"},
		{`a=1`, "", "no JSON"},
		{strings.Repeat("[", 1e5), "", "no JSON"},
		{strings.Repeat("{}", MaxRecords+1), "", "at most 50000 records"},
	} {
		b, err := Read([]byte(c.body), c.envelope)
		got := string(bytes.Join(b.Records, []byte("|")))
		if err != nil {
			got = err.Error()
		} else if len(b.Parked) > 0 {
			got = b.Parked[0].Reason
		}
		if got != c.want && (len(b.Records) > 0 || !strings.Contains(got, c.want)) {
			t.Errorf("%.60s\n got %s\nwant %s", c.body, got, c.want)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(`[{"a":1},2] {"b":[]}`), "")
	f.Add([]byte(notification), "sns")
	f.Fuzz(func(t *testing.T, body []byte, envelope string) {
		b, _ := Read(body, envelope)
		for _, record := range b.Records {
			if !json.Valid(record) {
				t.Fatalf("the record %q", record)
			}
		}
	})
}
