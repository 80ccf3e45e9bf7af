package scenario_test

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

func manyValues(rows int) string {
	return "SELECT * FROM (VALUES (1,1,1,1)" + strings.Repeat(",(1,1,1,1)", rows-1) + ") v"
}

func TestTreesAndPlansReserveMemory(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	f := newClocked(t)
	f.withMemory(24<<20, 3)
	for name, text := range map[string]string{
		"a large tree":  manyValues(90_000),
		"a long list":   "COUNT age IN (1" + strings.Repeat(",1", 90_000) + ")",
		"a reused WITH": "WITH w AS (" + manyValues(1000) + ") SELECT count(*) FROM w" + strings.Repeat(" UNION ALL SELECT count(*) FROM w", 30),
		"nested calls":  "COUNT " + strings.Repeat("nullif(", 16) + "age" + strings.Repeat(", 1)", 16) + " = 1",
	} {
		refusals := map[string]error{"Check": f.s.Check(t.Context(), "shop", text).Err}
		_, refusals["Query"] = ask(f.s, "shop", text)
		_, refusals["Prepare"] = f.s.Prepare("shop", text)
		_, refusals["Signature"] = f.s.Signature(t.Context(), api.Request{Base: "shop", Text: text})
		_, refusals["SignatureUnbound"] = f.s.SignatureUnbound(t.Context(), "shop", text)
		for call, err := range refusals {
			if !hasCode(err, diag.Limit) || !strings.Contains(err.Error(), "too large to be planned") {
				t.Errorf("%s of %s: %.200v", call, name, err)
			}
		}
	}
	f.answers("COUNT age IN (1"+strings.Repeat(",1", 20_000)+")", "3")
	if left := f.node.ReservedMemory(); left != 0 {
		t.Errorf("%d bytes stay reserved", left)
	}
}
