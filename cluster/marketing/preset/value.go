package preset

import (
	"encoding/json"
	"math"
	"strconv"
	"time"
)

// value is a JSON value in a provider's record. Providers send the same key with different types, such as 7 and "7", so its methods convert
// to what the caller needs.
type value struct{ raw any }

// absent is the raw value of a key that is missing.
var absent = new(byte)

// at follows a path through nested objects. The result is null if the path meets a null, and absent if a key is missing.
func (v value) at(path ...string) value {
	for _, key := range path {
		if v.raw == nil {
			return v
		}
		members, _ := v.raw.(map[string]any)
		member, found := members[key]
		if !found {
			return value{absent}
		}
		v = value{member}
	}
	return v
}

// text returns a text, a number or a boolean as it is written. Anything else is empty.
func (v value) text() string {
	switch raw := v.raw.(type) {
	case string:
		return raw
	case json.Number:
		return raw.String()
	case bool:
		return strconv.FormatBool(raw)
	}
	return ""
}

func (v value) isTrue() bool { return v.text() == "true" }

// items returns the elements of an array. Any other value stands for an array of itself.
func (v value) items() []value {
	if v.raw == nil || v.raw == absent {
		return nil
	}
	elements, isArray := v.raw.([]any)
	if !isArray {
		return []value{v}
	}
	items := make([]value, len(elements))
	for i, element := range elements {
		items[i] = value{element}
	}
	return items
}

func (v value) first() value {
	if items := v.items(); len(items) > 0 {
		return items[0]
	}
	return value{absent}
}

// Times since 1970 are seconds below the first of these and milliseconds below the second, which is in the year 5138.
const (
	maxSeconds      = 1e11
	maxMilliseconds = 1e14
)

// instant reads RFC 3339, or seconds or milliseconds since 1970. Anything else is the zero time.
func (v value) instant() time.Time {
	if t, err := time.Parse(time.RFC3339Nano, v.text()); err == nil {
		return t
	}
	n, err := strconv.ParseFloat(v.text(), 64)
	switch {
	case err == nil && n > 0 && n < maxSeconds:
		return time.UnixMicro(int64(math.Round(n * 1e6)))
	case err == nil && n > 0 && n < maxMilliseconds:
		return time.UnixMilli(int64(n))
	}
	return time.Time{}
}

func formatInstant(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02T15:04:05.000Z")
}

// firstText returns the first of some values that is not empty.
func firstText(values ...value) string {
	for _, v := range values {
		if text := v.text(); text != "" {
			return text
		}
	}
	return ""
}

// firstInstant returns the first of some values that is an instant.
func firstInstant(values ...value) time.Time {
	for _, v := range values {
		if t := v.instant(); !t.IsZero() {
			return t
		}
	}
	return time.Time{}
}
