package tables

import "encoding/binary"

// The limits of one command, so that its rows fit when they are encoded as text, and it is quick to apply.
const (
	maxPieceRows  = 4096
	maxPieceBytes = 512 << 10
)

// Pieces is the bytes of a change, cut into changes that each fit into a command. They all have rows, and the same flags.
type Pieces [][]byte

// Split checks the bytes of a change, which may have any number of rows, and cuts them. A row that is larger than a piece becomes one
// by itself.
func Split(b []byte) (pieces Pieces, _ error) {
	rd := &reader{b: string(b)}
	c, left := rd.head()
	from, rows := rd.at, 0
	cut := func(to int) {
		piece := c.appendHead(make([]byte, 0, 1+binary.MaxVarintLen16+to-from), rows)
		pieces = append(pieces, append(piece, b[from:to]...))
		from, rows = to, 0
	}
	var cells []Cell
	for ; left > 0 && rd.err == nil; left-- {
		start := rd.at
		cells = cells[:0]
		rd.rowOf(c, &cells, 1)
		if rows == maxPieceRows || rows > 0 && rd.at-from > maxPieceBytes {
			cut(start)
		}
		rows++
	}
	rd.end()
	if rd.err != nil {
		return nil, rd.err
	}
	if rows > 0 {
		cut(rd.at)
	}
	return pieces, nil
}

// Remove says whether the pieces remove rows.
func (p Pieces) Remove() bool { return len(p) > 0 && Removes(p[0]) }
