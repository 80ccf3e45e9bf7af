package scenario_test

import (
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/testseed"
)

func TestTableOfALiveSegmentLeavesTheDiskItsReserve(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newChanneled(t)
	const reserve = 1 << 30
	var spare atomic.Uint64
	spare.Store(1 << 30)
	f.cfg.Disk = replica.DiskConfig{Watermark: reserve, Ballast: -1, Every: -1, Free: func(string) (uint64, error) { return reserve + spare.Load(), nil }}
	f.restart()
	const (
		rows   = "SELECT 'k' || i, repeat(md5('k' || i), 8) FROM generate_series(1, 8000) g(i)" // 2 MB
		create = "CREATE LIVE SEGMENT gold AS company[co].plan = 'gold'"
	)
	f.do("DROP BASE shop; CREATE BASE shop WITH (spread = 16)")
	f.do("CREATE ATTRIBUTE co TEXT; CREATE LOOKUP company (plan TEXT) KEY co; INSERT INTO company (co, plan) " + rows)
	spare.Store(12 << 20)
	f.refuses(create, "has 12 MiB to spare")
	f.do("CREATE LIVE SEGMENT small AS co = 'k1'")
	spare.Store(1 << 30)
	f.do(create)

	spare.Store(12 << 20)
	f.refuses("UPDATE company SET plan = upper(plan) WHERE TRUE", "has 12 MiB to spare")
	spare.Store(0)
	f.do("DROP SEGMENT gold")
}
