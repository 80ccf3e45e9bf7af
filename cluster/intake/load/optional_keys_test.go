package load

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/tabular"
)

func TestLongFileWithoutKeyClearsNothing(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT buy (no INT, amount INT)")
	const load = "COPY buy FROM '@/f.jsonl' (contact = c, time = t, no = no, amount = amt) WITH (rows = 'corrected', key = (no)%s)"
	s.file("f.jsonl", `{"c": "a", "t": "2026-01-05", "no": 0, "amt": 5}`)
	s.says(fmt.Sprintf(load, ""))

	var rows strings.Builder
	for no := range tabular.BatchRows + 1 {
		fmt.Fprintf(&rows, `{"c": "a", "t": "2026-01-05", "no": %d, "total": 5}`+"\n", no)
	}
	s.file("f.jsonl", rows.String())
	s.printed(fmt.Sprintf(load, ""), "no row has the key that fills amount")
	s.is("SELECT count(*), sum(amount) FROM buy", "1,5")
	s.says(fmt.Sprintf(load, ", accept = 'empty_columns'"), "1 replaced")
}
