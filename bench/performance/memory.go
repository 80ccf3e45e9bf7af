package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/musterdb/muster/bench/results"
)

// measureMemory fills a column with the sizes of the server's only base.
func (m *muster) measureMemory(ctx context.Context, table *results.Table, column string) error {
	bytes, err := m.storage(ctx)
	if err != nil {
		return err
	}
	usage, err := m.rows(ctx, "SHOW USAGE")
	if err != nil {
		return err
	}
	var base string
	var contacts, events float64
	if _, err := fmt.Sscanf(usage[0], "%s | %g | %g", &base, &contacts, &events); err != nil {
		return fmt.Errorf("SHOW USAGE answers %s: %w", usage[0], err)
	}
	const mebibyte = 1 << 20
	ofContacts := bytes["ids"] + bytes["id"] + bytes["live bits"] + bytes["attribute"] + bytes["dictionary"]
	table.Set("bytes per contact, with its id and attributes", column, ofContacts/contacts)
	table.Set("bytes per event, with its strings", column, bytes["event"]/events)
	table.Set("all data, MiB", column, bytes["total"]/mebibyte)
	table.Set("the process, resident MiB", column, bytes["resident"]/mebibyte)
	table.Set("its peak since the start, MiB", column, bytes["resident at most"]/mebibyte)
	return nil
}

// storage returns the bytes of SHOW STORAGE by part, and those of indexes and the process by name.
func (m *muster) storage(ctx context.Context) (map[string]float64, error) {
	rows, err := m.rows(ctx, "SHOW STORAGE")
	if err != nil {
		return nil, err
	}
	bytes := map[string]float64{}
	for _, row := range rows {
		cells := strings.Split(row, between)
		part, name := cells[1], cells[2]
		size, err := strconv.ParseFloat(cells[3], 64)
		if err != nil {
			return nil, err
		}
		if part == "process" || part == "index" {
			part = name
		}
		bytes[part] += size
	}
	return bytes, nil
}
