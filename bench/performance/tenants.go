package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/musterdb/muster/bench/results"
)

const (
	tenants        = 100
	tenantContacts = 100
)

// measureTenants finds what a small base costs, in one group and in all of them.
func (s *session) measureTenants(ctx context.Context) error {
	files, err := s.files(ctx, generated(tenantContacts))
	if err != nil {
		return err
	}
	table := s.table("tenants", fmt.Sprintf("%d tenants of %d contacts", tenants, tenantContacts))
	for _, spread := range []int{1, 16} {
		if err := s.measureSpread(ctx, table, files, spread); err != nil {
			return err
		}
	}
	return nil
}

// measureSpread subtracts a server with one tenant, whose memory is mostly the process's own.
func (s *session) measureSpread(ctx context.Context, table *results.Table, files string, spread int) error {
	m, err := s.start(ctx, setup{})
	if err != nil {
		return err
	}
	defer m.close()
	if err := m.addTenant(ctx, 0, files, spread); err != nil {
		return err
	}
	one, err := m.measureAtRest(ctx)
	if err != nil {
		return err
	}
	for i := 1; i < tenants; i++ {
		if err := m.addTenant(ctx, i, files, spread); err != nil {
			return err
		}
	}
	all, err := m.measureAtRest(ctx)
	column := fmt.Sprintf("`spread = %d`", spread)
	table.Set("resident memory of each further tenant with its rows, KiB", column, (all.resident-one.resident)/(tenants-1)/1024)
	table.Set("idle server with one tenant, % of a core", column, 100*one.coreShare)
	table.Set("idle server with all tenants, % of a core", column, 100*all.coreShare)
	return err
}

// addTenant creates and fills a base, which later requests then name.
func (m *muster) addTenant(ctx context.Context, number int, files string, spread int) error {
	m.Base = fmt.Sprint("tenant", number)
	if err := m.Run(ctx, fmt.Sprintf("CREATE BASE %s WITH (spread = %d)", m.Base, spread)); err != nil {
		return err
	}
	if err := m.Run(ctx, generated(tenantContacts).Declarations()...); err != nil {
		return err
	}
	if err := m.postFile(ctx, files, "contacts", "contacts"); err != nil {
		return err
	}
	for _, event := range eventTables {
		if err := m.postFile(ctx, files, event, "events/"+event); err != nil {
			return err
		}
	}
	return nil
}

func (m *muster) postFile(ctx context.Context, files, table, route string) error {
	rows, err := os.ReadFile(filepath.Join(files, table+".parquet"))
	if err != nil {
		return err
	}
	_, err = m.Post(ctx, "/v1/bases/"+m.Base+"/"+route, "application/vnd.apache.parquet", rows, nil)
	return err
}

// atRest is what a server uses after a restart.
type atRest struct {
	resident  float64 // bytes
	coreShare float64
}

func (m *muster) measureAtRest(ctx context.Context) (atRest, error) {
	if err := m.restart(ctx); err != nil {
		return atRest{}, err
	}
	if err := m.settle(ctx); err != nil {
		return atRest{}, err
	}
	share, err := m.idleShare(3 * time.Second)
	if err != nil {
		return atRest{}, err
	}
	bytes, err := m.storage(ctx)
	return atRest{bytes["resident"], share}, err
}
