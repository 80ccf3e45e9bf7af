package tracking

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/storage/schema"
)

var arrival = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func mapped(body string) (*mapper, error) {
	r, err := Read(body, "")
	if err != nil {
		return nil, err
	}
	m := newMapper(r, []string{"page.referrer"}, arrival.UnixMilli())
	for _, raw := range r.messages {
		m.add(raw)
	}
	return m, nil
}

// shown writes the rows of one message, the time of an event as its distance from the arrival, and the reason why it is parked.
func shown(t *testing.T, message string) string {
	m, err := mapped(`{"batch":[` + message + `]}`)
	if err != nil {
		t.Fatalf("%s: %v", message, err)
	}
	var lines []string
	for _, r := range m.rows {
		line := r.Target
		if r.Time != 0 && r.Time != arrival.UnixMilli() {
			line += fmt.Sprint("@", time.UnixMilli(r.Time).Sub(arrival))
		}
		for _, c := range r.Cells {
			line += " " + c.Name + "=" + c.Text + strings.Join(c.Set, "|")
		}
		lines = append(lines, line)
	}
	if reason := m.reasons[0]; reason != "" {
		lines = append(lines, "parked: "+reason)
	}
	return strings.Join(lines, "; ")
}

func TestMessagesBecomeRows(t *testing.T) {
	const track = `{"type":"track","userId":"u","event":"e",`
	for message, want := range map[string]string{
		`{"type":"identify","userId":7,"traits":{"firstName":"A\u00e9","id":1,"address":{"City":"Oslo"},"tags":["b",1,null]}}`: "contacts first_name=Aé own_id=1 address_city=Oslo tags=b|1",
		`{"type":"identify","userId":"u","traits":{},"context":{"traits":{"plan":"pro"}}}`:                                     "contacts plan=pro",
		`{"type":"group","userId":"u","groupId":"g","traits":{"plan":"pro"}}`:                                                  "contacts group_plan=pro group_id=g",
		`{"type":"page","anonymousId":"a","name":"Home","properties":{"time":3,"HTMLTitle":"x","productIDs":[]}}`:              "page own_time=3 html_title=x product_ids= name=Home",
		`{"type":"track","userId":"u","event":"Order Completed","properties":{"orderId":"o","total":9,"products":[{"sku":"a"},{"sku":"b"}]}}`: "order_completed order_id=o total=9; " +
			"order_completed_products order_id=o sku=a; order_completed_products order_id=o sku=b",
		track + `"context":{"ip":"10.0.0.1","locale":"nb","campaign":{"name":"w"},"page":{"path":"/","referrer":"r","url":"x"}}}`: "e campaign_name=w locale=nb page_path=/ page_referrer=r",
		track + `"properties":{"a":NaN,"b":-Infinity,"c":1}}`:                                                                     "e a= b= c=1",

		track + `"timestamp":"2026-03-01T11:00:00Z","sentAt":"2026-03-01T11:58:00Z"}`:                                            "e@-1h0m0s",
		track + `"timestamp":"2026-03-01T09:59:00Z","sentAt":"2026-03-01T10:00:00Z"}`:                                            "e@-1m0s",
		track + `"originalTimestamp":"2026-03-03T11:59:00Z","sentAt":"2026-03-03T12:00:00Z"}`:                                    "e@-1m0s",
		track + `"timestamp":"2026-03-01T09:00:00Z","originalTimestamp":"2026-03-01T10:00:00Z","sentAt":"2026-03-01T10:00:00Z"}`: "e@-3h0m0s",
		track + `"timestamp":"2026-03-01T12:00:07Z","sentAt":"2026-03-01T12:00:08Z"}`:                                            "e@-1s",
		track + `"timestamp":"2026-03-01T13:00:00Z"}`:                                                                            "e",
		track + `"timestamp":"2026-03-01T12:00:08Z","originalTimestamp":"2026-03-01T12:00:08Z"}`:                                 "e",
		track + `"properties":{"cart_id":"c","currency":"EUR","total":3,"items":[{"currency":"NOK"}]}}`:                          "e cart_id=c currency=EUR total=3; e_items cart_id=c currency=EUR currency=NOK",
		track + `"timestamp":"2030-01-01T00:00:00Z"}`:                                                                            "e; parked: the event has the time of its arrival",

		`{"type":"track","userId":"undefined","anonymousId":" None ","event":"e"}`:          "parked: the message has neither",
		`{"userId":"(null)","anonymousId":"00000000-0000-0000-0000-000000000000"}`:          "parked: the message has neither",
		`{"type":"track","userId":"anon:a","event":"e"}`:                                    "parked: the userId begins with anon:",
		`{"type":"track","userId":"u","event":"?!"}`:                                        "parked: the event has no name",
		`{"type":"track","userId":"u","event":"Contacts"}`:                                  "parked: the event has no name",
		`{"type":"nap","userId":"u"}`:                                                       "parked: the type of the message",
		`7`:                                                                                 "parked: the message cannot be read: it is no object",
		track + `"properties":{"a":01x}}`:                                                   "parked: the message cannot be read: expected a value",
		track + `"properties":{"a":[[1]],"b":2}}`:                                           "e b=2; parked: the value of a is left out",
		track + `"properties":` + strings.Repeat("[", 1e5) + strings.Repeat("]", 1e5) + `}`: "parked: the message cannot be read: it has more than 16 objects",
		track + `"properties":{"a":[` + strings.Repeat("1,", maxValues) + `1]}}`:            "parked: the message cannot be read: it has more than 10000 values",
		track + `"properties":{"a":"` + strings.Repeat("x", maxMessageBytes) + `"}}`:        "parked: the message cannot be read: it has more than 262144 bytes",
	} {
		if got := shown(t, message); got != want && (!strings.Contains(want, "parked") || !strings.HasPrefix(got, want)) {
			t.Errorf("%.200s\n got %.200s\nwant %s", message, got, want)
		}
	}
}

// TestSmallBodiesStaySmall: what is sent once is not copied to each event if it is long.
func TestSmallBodiesStaySmall(t *testing.T) {
	long, many := strings.Repeat("x", 100_000), func(s string) string { return strings.Repeat(s+",", 99) + s }
	for body, want := range map[string]string{
		`{"context":{"locale":"` + long + `"},"batch":[` + many(`{"type":"page","userId":"u"}`) + `]}`:                   "the context of the batch is left out",
		`{"batch":[{"type":"page","userId":"u","properties":{"order_id":"` + long + `","items":[` + many(`{}`) + `]}}]}`: "lack the order_id",
	} {
		m, err := mapped(body)
		if err != nil {
			t.Fatal(err)
		}
		size := 0
		for _, c := range m.cells {
			size += len(c.Text)
		}
		if len(m.rows) < 100 || size > len(body) || !strings.Contains(m.reasons[0], want) {
			t.Errorf("%.30s: %d rows with %d bytes, parked as %q", body, len(m.rows), size, m.reasons[0])
		}
	}
}

func TestBodiesThatAreRefused(t *testing.T) {
	for body, want := range map[string]string{
		``: "no JSON", `[]`: "no JSON", `{"batch":[{}`: "no JSON", `{"batch":[]} x`: "no JSON", `{"batch":[{},]}`: "no JSON", `{"batch":7}`: "no array batch",
		`{"batch":[` + strings.Repeat("1,", MaxMessages) + `1]}`: "at most 50000 messages",
	} {
		if _, err := Read(body, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v, want %s", body, err, want)
		}
	}
}

// FuzzBatch holds that JSON is never refused for what its messages have, and that rows are what a change may hold.
func FuzzBatch(f *testing.F) {
	f.Add(`{"type":"track","userId":"u","event":"A b","timestamp":"2026-03-01T11:00:00Z","properties":{"n":-1.5e3,"p":[{"a":"\ud800"}],"s":["x",NaN]},"context":{"campaign":{"a":1}}}`)
	f.Add(`{"type":"alias","userId":1,"previousId":"a"},{"type":"group","anonymousId":"a","groupId":2,"traits":{"é":null}},{"type":"identify","userId":"u","traits":{"id":true}}`)
	f.Fuzz(func(t *testing.T, messages string) {
		m, err := mapped(`{"batch":[` + messages + `]}`)
		if err != nil {
			if json.Valid([]byte("["+messages+"]")) && len(messages) < MaxMessages {
				t.Fatal(err)
			}
			return
		}
		for i, msg := range m.messages {
			if p := m.parked(i, ""); json.Valid([]byte(msg.raw)) && !json.Valid([]byte(p.Message)) {
				t.Fatalf("%s is parked as %s", msg.raw, p.Message)
			}
		}
		for _, r := range m.rows {
			s := m.senders[r.Message]
			if !source.ValidID(s.User) && !source.ValidID(s.Visitor) || r.Time < 0 || r.Time > arrival.Add(schema.MaxAheadOfClock).UnixMilli() {
				t.Fatalf("a row of %+v at %d", s, r.Time)
			}
			for _, c := range r.Cells {
				if c.Name == "" || len(c.Name) > schema.MaxNameBytes || !utf8.ValidString(c.Name+c.Text+strings.Join(c.Set, " ")) {
					t.Fatalf("the cell %+v", c)
				}
			}
		}
	})
}
