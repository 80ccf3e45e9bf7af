package scalar

import (
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/scalar/text"
)

// AddressKey returns the hash under which a channel knows an address, whatever its capitals and the blanks around it. A blank one has
// none. The keys are stored, so the way to compute them must never change.
func AddressKey[Text string | []byte](address Text) (key int64, ok bool) {
	var room [128]byte
	folded := text.AppendLower(room[:0], text.Trim([]byte(address)))
	return int64(xxh3.Hash(folded) >> 1), len(folded) > 0
}

func addressKey(a []Value) (Value, error) {
	key, ok := AddressKey(a[0].S)
	if !ok {
		return Value{}, nil
	}
	return intValue(key), nil
}
