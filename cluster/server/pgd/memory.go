package pgd

// What a connection counts against its account, in bytes.
const (
	freeBytes  = 128 << 10      // do not count, so that short statements always pass
	entryBytes = 512            // a statement or a portal, beside its text and its values
	copyInSize = 2 * maxCopyRow // the buffers of a COPY FROM; the service counts the rows that it has decoded
)

// hold counts bytes that the connection keeps, until release.
func (c *conn) hold(bytes int64) error {
	if more := beyondFree(c.held+bytes) - beyondFree(c.held); more > 0 {
		if err := c.account.Reserve(more); err != nil {
			return err
		}
	} else if more < 0 {
		c.account.Release(-more)
	}
	c.held += bytes
	return nil
}

func (c *conn) release(bytes int64) { _ = c.hold(-bytes) }

func beyondFree(held int64) int64 { return max(0, held-freeBytes) }
