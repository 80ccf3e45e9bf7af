package bind_test

import (
	"testing"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// A receiver would take a TIMESTAMP for an instant. Where a field's value is used as a time, it must be one.
func TestAFieldSendsAReadingAsItsText(t *testing.T) {
	items, err := bind.ParseFields("created_at AT TIME ZONE 'Asia/Tokyo'")
	if err != nil {
		t.Fatal(err)
	}
	for stores, want := range map[bool]schema.Kind{false: schema.KindText, true: schema.KindTimestamp} {
		q, err := bind.Fields(items, &schema.Schema{}, bind.Options{Stores: stores})
		if err != nil || q.Items[0].X.Type().Kind != want || q.Items[0].SQLType != "" {
			t.Errorf("Stores is %t: %+v, %v", stores, q, err)
		}
	}
}
