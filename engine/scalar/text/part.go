package text

import "bytes"

// RawPart returns the n-th part between separators as it stands, from 1, or from the end if n is negative. It is empty if there is none.
func RawPart(s, separator []byte, n int64) []byte {
	if len(separator) == 0 {
		if n == 1 || n == -1 {
			return s
		}
		return nil
	}
	part, _ := nthPart(s, separator, n)
	return part
}

// nthPart is RawPart for a separator that is not empty. It says whether there is such a part.
func nthPart(s, separator []byte, n int64) ([]byte, bool) {
	if n < 0 {
		n += int64(bytes.Count(s, separator)) + 2
	}
	for ; n > 0; n-- {
		var at int
		if len(separator) == 1 { // as most are; this saves two calls
			at = bytes.IndexByte(s, separator[0])
		} else {
			at = bytes.Index(s, separator)
		}
		switch {
		case at < 0 && n == 1:
			return s, true
		case at < 0:
			return nil, false
		case n == 1:
			return s[:at], true
		}
		s = s[at+len(separator):]
	}
	return nil, false
}
