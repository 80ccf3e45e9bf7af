package backups

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
)

// On pointStream the node that writes a backup sends a HoldRequest, then an empty pointMessage to have the groups pinned, and another to
// have them copied. The first two are answered with an empty pointMessage. A file comes as its name, its bytes, and an empty
// pointMessage. A part within it is offered first, and comes in the same way if it is Wanted. Holds and pins end with the stream.
const pointStream = "cut"

const pointMessageBytes = 256 << 10

type pointMessage struct {
	File   backup.File
	Bytes  []byte
	Part   *replica.Part
	Wanted bool
}

// remoteFragment is another node's Fragment.
type remoteFragment struct {
	node   *localNode
	leader string
	stream *peer.Stream
}

func (c *remoteFragment) Hold(ctx context.Context, q HoldRequest) (err error) {
	if c.leader == "" {
		return replica.ErrNotLeader
	}
	c.stream, err = c.node.member.Network().Open(ctx, c.leader, pointStream)
	if err != nil {
		return err
	}
	return c.named(exchange(c.stream, q))
}

func (c *remoteFragment) Pin(context.Context) error {
	return c.named(exchange(c.stream, pointMessage{}))
}

// exchange sends a message and waits for an empty one.
func exchange(stream *peer.Stream, message any) error {
	if err := stream.Send(message); err != nil {
		return err
	}
	return stream.Recv(&pointMessage{})
}

func (c *remoteFragment) Copy(_ context.Context, to FileSink) error {
	if err := c.stream.Send(pointMessage{}); err != nil {
		return c.named(err)
	}
	for {
		var m pointMessage
		if err := c.stream.Recv(&m); err == io.EOF { //nolint:errorlint // a broken connection may wrap io.EOF
			return nil
		} else if err != nil {
			return c.named(err)
		}
		if err := to(m.File, c.receiveFile); err != nil {
			return err
		}
	}
}

func (c *remoteFragment) receiveFile(w io.Writer) error {
	for {
		var m pointMessage
		err := c.stream.Recv(&m)
		switch {
		case err != nil:
			return c.named(err)
		case m.Part != nil:
			err = c.receivePart(w, *m.Part)
		case len(m.Bytes) == 0:
			return nil
		default:
			_, err = w.Write(m.Bytes)
		}
		if err != nil {
			return err
		}
	}
}

func (c *remoteFragment) receivePart(w io.Writer, p replica.Part) error {
	wanted := false
	err := replica.WritePart(w, p, func(w io.Writer) error {
		wanted = true
		if err := c.stream.Send(pointMessage{Wanted: true}); err != nil {
			return c.named(err)
		}
		return c.receiveFile(w)
	})
	if err != nil || wanted {
		return err
	}
	return c.named(c.stream.Send(pointMessage{}))
}

func (c *remoteFragment) named(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("node %s: %w", c.node.member.NameOf(c.leader), err)
}

func (c *remoteFragment) Close() {
	if c.stream != nil {
		c.stream.Close()
	}
}

func (k *Keeper) servePoint(ctx context.Context, stream *peer.Stream) error {
	if !k.host.IsOpen() {
		return replica.ErrClosed
	}
	// Each step waits for the coordinator's next message. If the stream breaks, Close releases the holds and the pins.
	c := k.NewLocalFragment()
	defer c.Close()
	var q HoldRequest
	if err := stream.Recv(&q); err != nil {
		return err
	}
	if err := c.Hold(ctx, q); err != nil {
		return err
	}
	if err := exchange(stream, pointMessage{}); err != nil {
		return err
	}
	if err := c.Pin(ctx); err != nil {
		return err
	}
	if err := exchange(stream, pointMessage{}); err != nil {
		return err
	}
	w := fileSender{bufio.NewWriterSize(pointWriter{stream}, pointMessageBytes), stream}
	return c.Copy(ctx, func(f backup.File, write func(io.Writer) error) error {
		if err := stream.Send(pointMessage{File: f}); err != nil {
			return err
		}
		return w.send(write)
	})
}

// fileSender sends files and their parts to the node that writes the backup.
type fileSender struct {
	*bufio.Writer
	stream *peer.Stream
}

// send sends what write writes, and the empty message that ends it.
func (w fileSender) send(write func(io.Writer) error) error {
	if err := errors.Join(write(w), w.Flush()); err != nil {
		return err
	}
	return w.stream.Send(pointMessage{})
}

// WritePart implements replica.PartWriter.
func (w fileSender) WritePart(p replica.Part, write func(io.Writer) error) error {
	if err := errors.Join(w.Flush(), w.stream.Send(pointMessage{Part: &p})); err != nil {
		return err
	}
	var answer pointMessage
	if err := w.stream.Recv(&answer); err != nil || !answer.Wanted {
		return err
	}
	return w.send(write)
}

type pointWriter struct{ stream *peer.Stream }

// Write implements io.Writer.
func (w pointWriter) Write(p []byte) (n int, _ error) {
	for piece := range slices.Chunk(p, pointMessageBytes) {
		if err := w.stream.Send(pointMessage{Bytes: piece}); err != nil {
			return n, err
		}
		n += len(piece)
	}
	return n, nil
}
