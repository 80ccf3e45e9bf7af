package pgd

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/clustertest"
)

// The second of two nodes has no data, so all its answers come from the first, and without the first there is no quorum.
func TestThroughANodeWithoutData(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts a cluster")
	}
	nodes := clustertest.Start(t, clustertest.Options{Nodes: 2})
	first, second := serve(t, Config{}, nodes.Service(0)), serve(t, Config{}, nodes.Service(1))
	first.local("CREATE BASE shop WITH (spread = 1)")
	c := second.connect()
	first.local("CREATE EVENT visit (pages INT)")
	c.script("SELECT tablename FROM pg_tables", `… ["contacts"] ["visit"] SELECT 2 Z:I`)
	loadMany(c)

	c.script("SELECT count(*) FROM (SELECT id FROM contacts LIMIT 7) a, (SELECT count(*) AS n FROM contacts) b WHERE n = 30000", `… ["7"] SELECT 1 Z:I`)

	c.script("SET muster.consistency = session", "SET Z:I")
	for age := range 10 {
		c.script(fmt.Sprintf("UPSERT CONTACT '0' SET age = %d; COUNT age = %[1]d", age), `… ["1"] SELECT 1 Z:I`)
	}
	c.script("RESET ALL; BEGIN", "RESET BEGIN Z:T")
	c.expect("… PortalSuspended Z:T", &pgproto3.Parse{Query: "SELECT id FROM contacts"}, &pgproto3.Bind{}, &pgproto3.Execute{MaxRows: 1}, flushAll)
	c.expect("… SELECT 29999 Z:T", &pgproto3.Execute{}, flushAll)

	c.script("COMMIT", "COMMIT Z:I")
	first.local("CREATE EVENT buy (n INT)")
	copyNights(c)
	c.script("DROP EVENT buy", "… Z:I")

	nodes.Kill(0)
	c = second.dial()
	c.expect("… Z:I", startup("options", "-c muster.consistency=local"))
	c.script("SELECT count(*) FROM pg_tables", `… ["2"] SELECT 1 Z:I`)

	const timedOut = "ERROR:57014@0(the statement took longer than its statement_timeout of 1ms|"
	c.script("SET muster.consistency = linearizable; SET statement_timeout = 1", "SET SET Z:I")
	c.script("SELECT count(*) FROM pg_tables", timedOut+") Z:I", "UPSERT CONTACT 'c'", timedOut+"…may have taken effect…) Z:I")
	c.expect(timedOut+") Z:I", &pgproto3.Parse{Query: "COUNT age > $1"}, flushAll)
	c.expect(timedOut+") Z:I", &pgproto3.Parse{Query: "COUNT"}, &pgproto3.Describe{ObjectType: 'S'}, flushAll)
}
