package gather

import "unsafe"

// Texts of other records are copied in two loops. The first only finds them, so its misses of the cache overlap. The second copies
// as many bytes of each as the longest has, with whatever follows it: a branch on the length of each text cannot be predicted.

const (
	foundTexts = 256       // that are found before they are copied
	widest     = 4 * short // the most bytes that are copied without a call
)

// textParts is what is copied of a text, in parts that take one instruction each.
type textParts [widest / short][short]byte

// copyTexts adds texts until there are more than limit bytes of them, and returns how many it added.
func (c *cells) copyTexts(from []*Array, at []Place, limit int) (added int) {
	c.begin(len(at))
	var found [foundTexts]*textParts
	for added < len(at) && (added == 0 || len(c.text) <= limit) {
		some := at[added:min(len(at), added+foundTexts)]
		ends := c.ends[len(c.ends)-1 : len(c.ends)+len(some)]
		n, lengths := findTexts(&found, ends, from, some, limit)
		size := int(ends[n])
		text := withRoom(c.text, size-len(c.text)+widest)[:size+widest]
		for i := 0; i < n; i++ {
			i += copyFound(text, ends[i:], found[i:n], lengths)
			if i < n { // copyFound has stopped at a text that needs a call
				a := from[some[i].Record]
				copy(text[ends[i]:ends[i+1]], a.Text[a.Offsets[some[i].Row]:])
			}
		}
		c.text, c.ends = text[:size], c.ends[:len(c.ends)+n]
		added += n
	}
	return added
}

// findTexts sets where the texts of some places lie, and where their copies end if the first begins at ends[0]. It stops at an end
// beyond limit. A text that is too long for textParts, or too near the end of its memory, is nil. lengths has each bit that the length of
// some text has.
func findTexts(found *[foundTexts]*textParts, ends []int32, from []*Array, at []Place, limit int) (n int, lengths int32) {
	end, ends := int(ends[0]), ends[1:][:len(at)]
	for i, p := range at {
		a := from[p.Record]
		offsets := (*[2]int32)(a.Offsets[p.Row : int(p.Row)+2])
		length := offsets[1] - offsets[0]
		var parts *textParts
		if start := uint(offsets[0]); length <= widest && start+widest <= uint(len(a.Text)) {
			parts = (*textParts)(unsafe.Pointer(&a.Text[start]))
		}
		found[uint8(i)] = parts
		lengths |= length
		end += int(length)
		ends[i] = int32(end)
		if end > limit {
			return i + 1, lengths
		}
	}
	return len(at), lengths
}

// copyFound copies texts to where they start in dst, up to the first that is nil, and returns how many these are. dst has room for
// textParts at each start.
func copyFound(dst []byte, starts []int32, found []*textParts, lengths int32) int {
	base, starts := unsafe.Pointer(unsafe.SliceData(dst)), starts[:len(found)]
	for i, from := range found {
		if from == nil {
			return i
		}
		to := (*textParts)(unsafe.Add(base, starts[i]))
		to[0] = from[0]
		if lengths < short {
			continue
		}
		to[1] = from[1]
		if lengths < 2*short {
			continue
		}
		to[2] = from[2]
		to[3] = from[3]
	}
	return len(found)
}
