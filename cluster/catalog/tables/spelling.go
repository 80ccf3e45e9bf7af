package tables

import (
	"strings"

	"github.com/musterdb/muster/query/plan"
)

// HasDecimalKeys implements plan.DecimalKeys.
func (t *Table) HasDecimalKeys() bool { return t.rows().decimals > 0 }

// ShadowedKeys implements plan.DecimalKeys. The rows are read once for each state of the table.
func (t *Table) ShadowedKeys() []string {
	t.shadowedFound.Do(func() {
		r := t.rows()
		for e := range r.all {
			key := r.key(e)
			if _, isJoined := plan.JoinedInteger(key, t.Has); !isJoined && plan.IsDecimalKey(key) {
				t.shadowed = append(t.shadowed, key)
			}
		}
	})
	return t.shadowed
}

// HasPaddedKeys says whether some key is a number with leading zeros, such as 007.
func (t *Table) HasPaddedKeys() bool {
	if t.AllKeysAreIntegers() {
		return false
	}
	r := t.rows()
	for e := range r.all {
		if key := r.key(e); len(key) > 1 && key[0] == '0' && strings.Trim(key, "0123456789") == "" {
			return true
		}
	}
	return false
}
