package column

import "runtime"

// Fetch brings the texts of some codes into the processor's cache. Texts of a large dictionary lie far apart. Read one after the
// other, each waits for memory by itself; here the waits overlap.
func (d *Dict) Fetch(codes []uint32) {
	var read byte
	for _, code := range codes {
		if code < d.headLen {
			if text := d.head.at(code); len(text) > 0 {
				read += text[0]
			}
			continue
		}
		k, place := d.segmentOf(code)
		switch segment := d.segment(k); {
		case segment.packed != nil:
			read += segment.packed.FirstByte(place)
		case segment.plain != nil:
			if text := segment.plain.at(uint32(place)); len(text) > 0 {
				read += text[0]
			}
		}
	}
	runtime.KeepAlive(read)
}
