package plan

import "strings"

// IntegerEndings are what may follow the digits of a whole number in an id or a key, in the order in which they are tried. pandas
// writes decimals once one number of a column is missing.
var IntegerEndings = [...]string{"", ".0", ".00"}

// IsDecimalKey says whether a look-up key is an integer with decimals, such as 1.0.
func IsDecimalKey(key string) bool {
	if !strings.Contains(key, ".") {
		return false
	}
	_, ok := JoinedInteger(key, func(string) bool { return false })
	return ok
}

// JoinedInteger returns the INT that finds a look-up key. 1 finds 1.0 unless the look-up has 1.
func JoinedInteger(key string, has func(key string) bool) (int64, bool) {
	digits, _, _ := strings.Cut(key, ".")
	n, ok := IntegerKey(digits)
	if !ok {
		return 0, false
	}
	for _, ending := range IntegerEndings {
		if key[len(digits):] == ending {
			return n, true
		}
		if has(digits + ending) {
			break
		}
	}
	return 0, false
}

// DecimalKeys is an optional interface of LookupRows. Without it, an INT finds only its plain digits.
type DecimalKeys interface {
	// HasDecimalKeys says whether IsDecimalKey holds for some key.
	HasDecimalKeys() bool
	// ShadowedKeys returns those of them that no INT finds. The slice must not be changed.
	ShadowedKeys() []string
	Has(key string) bool
}

// DecimalKeysOf returns nil unless some key of a look-up is an integer with decimals. rows may be nil.
func DecimalKeysOf(rows LookupRows) DecimalKeys {
	if keys, ok := rows.(DecimalKeys); ok && keys.HasDecimalKeys() {
		return keys
	}
	return nil
}

// KeyOfDigits returns the key under which a look-up has the INT with some digits, or else these.
func KeyOfDigits(rows LookupRows, digits string) string {
	if keys := DecimalKeysOf(rows); keys != nil {
		for _, ending := range IntegerEndings {
			if keys.Has(digits + ending) {
				return digits + ending
			}
		}
	}
	return digits
}
