package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"

	"github.com/musterdb/muster/bench/gen"
)

// endpoint is a single server as the clients of all protocols see it.
type endpoint struct {
	*muster
	httpAddress, flightAddress string
	appToken                   string       // has no more roles than the clients need; empty without login
	dials                      atomic.Int64 // connections that the clients have made
}

var (
	flightAnnouncement = regexp.MustCompile(`is at [a-z+]+://([0-9.:]+)`)
	secret             = regexp.MustCompile(`ms[tk]_\w+`) // a token, or the key of a source
)

func endpointOf(ctx context.Context, m *muster) (*endpoint, error) {
	_, address, _ := strings.Cut(m.URL, "://")
	e := &endpoint{muster: m, httpAddress: address, flightAddress: address}
	if own := flightAnnouncement.FindStringSubmatch(m.nodes[0].Log()); own != nil {
		e.flightAddress = own[1]
	}
	if !m.secure {
		return e, nil
	}
	created, err := m.CSV(ctx, "CREATE TOKEN app ROLES count, read, export, ingest ON *")
	e.appToken = secret.FindString(created)
	return e, err
}

func (e *endpoint) dial(ctx context.Context, network, address string) (net.Conn, error) {
	e.dials.Add(1)
	return new(net.Dialer).DialContext(ctx, network, address)
}

// residentMiB reads /proc, which unlike SHOW STORAGE is cheap enough to sample during a measurement. It is 0 if the server has ended.
func (e *endpoint) residentMiB() float64 {
	var size, pages int
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", e.nodes[0].PID()))
	_, _ = fmt.Sscan(string(text), &size, &pages)
	return float64(pages*os.Getpagesize()) / (1 << 20)
}

// arrowTable is the contacts of a base, or its events of one type.
type arrowTable struct {
	name    string
	rows    int
	records []arrow.Record
}

// arrowTables returns what `muster gen` writes into files, with the contacts first.
func arrowTables(base gen.Config) []arrowTable {
	tables := []arrowTable{{name: "contacts"}}
	for _, name := range base.EventNames() {
		tables = append(tables, arrowTable{name: name})
	}
	for chunk := range base.Chunks() {
		for i, record := range append([]arrow.Record{base.ContactRecord(chunk)}, base.EventRecords(chunk)...) {
			tables[i].rows += int(record.NumRows())
			tables[i].records = append(tables[i].records, record)
		}
	}
	return tables
}

// ingest creates the base, and fills it by Flight.
func (e *endpoint) ingest(ctx context.Context, base gen.Config, tables []arrowTable) error {
	if err := e.Run(ctx, append([]string{"CREATE BASE " + e.Base}, base.Declarations()...)...); err != nil {
		return err
	}
	c, err := e.flightClient()
	if err != nil {
		return err
	}
	defer c.close()
	appending := &flightsql.TableDefinitionOptions{
		IfNotExist: flightsql.TableDefinitionOptionsTableNotExistOptionFail,
		IfExists:   flightsql.TableDefinitionOptionsTableExistsOptionAppend,
	}
	for _, table := range tables {
		records, err := array.NewRecordReader(table.records[0].Schema(), table.records)
		if err != nil {
			return err
		}
		if _, err := c.ExecuteIngest(c.withHeaders(ctx), records, &flightsql.ExecuteIngestOpts{Table: table.name, TableDefinitionOptions: appending}); err != nil {
			return err
		}
	}
	return nil
}
