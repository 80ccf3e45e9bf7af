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
	if n < 0 {
		n += int64(bytes.Count(s, separator)) + 2
	}
	for more := true; more && n > 0; n-- {
		var part []byte
		if part, s, more = bytes.Cut(s, separator); n == 1 {
			return part
		}
	}
	return nil
}
