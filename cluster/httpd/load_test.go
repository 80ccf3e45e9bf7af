package httpd

import (
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
)

func TestRowsSayWhatTriggersGet(t *testing.T) {
	t.Parallel()
	receiver := fixture.NewReceiver(t, nil)
	d, stop := frontendOfNode(t, node.Config{TriggerGuard: receiver.Guard}, Config{})
	defer stop()
	d.must("", "CREATE BASE shop WITH (spread = 1)")
	for _, text := range []string{"UPSERT CONTACT 'a' SET n = 0", "CREATE LIST l (1)", "CREATE STATIC SEGMENT p ()",
		"CREATE LIVE SEGMENT s AS n IN LIST l OR IN SEGMENT p", "CREATE TRIGGER t ON SEGMENT s POST '" + receiver.URL + "'"} {
		d.must("shop", text)
	}
	const enters, leaves = `"triggers":[{"trigger":"t","entered":1,"left":0`, `"triggers":[{"trigger":"t","entered":0,"left":1`
	for _, c := range []struct {
		path, rows string
		status     int
		want       string
	}{
		{"contacts?dry_run", `{"id": "a", "n": 1}`, 200, `"dry_run":true,` + enters + `}]`},
		{"contacts?triggers=true", `{"id": "a", "n": 1}`, 200, `"rejected":0,` + enters + `}]`},
		{"lists/l?replace=true&dry_run=true", `[2]`, 200, `"dry_run":true,` + leaves + `}]`},
		{"lists/l?replace=true&triggers=false", `[2]`, 200, leaves + `,"silenced":true}]`},
		{"segments/p?replace=true&dry_run=true&triggers=false", `["a"]`, 200, `"dry_run":true,` + enters + `,"silenced":true}]`},
		{"segments/p?replace=true", `["a"]`, 200, `"unknown":0,` + enters + `}]`},
		{"contacts/b/merge?dry_run=true", `{"from": "a"}`, 400, "takes neither dry_run"},
		{"contacts?triggers=no", `{"id": "a"}`, 400, "triggers is true or false"},
		{"lists/l?replace=true&dry_run=perhaps", `[3]`, 400, "dry_run is true or false"},
		{"loads/try?target=contacts&schema=0", "\x02\xff\xff\xff\xff", 400, "more than 64 MiB"},
		{"loads/try?target=contacts&schema=0", "\x02\x09\x00\x00\x00abc", 400, "frame 1"},
		{"loads/try?target=contacts&schema=0", string(protocol.AppendFrame(nil, protocol.FrameChange, []byte("abc"))), 400, "cannot be taken"},
		{"loads/try?target=contacts&schema=0", string(protocol.AppendFrame(nil, 9, nil)), 400, "no kind 9"},
		{"loads/try?target=contacts&schema=999", "", 409, "changed during the dry run"},
	} {
		d.says("POST /v1/bases/shop/"+c.path, c.rows, c.status, c.want, "Content-Type", "application/json")
	}
}
