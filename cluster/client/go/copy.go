package muster

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"

	"github.com/musterdb/muster/cluster/client/go/internal/transport"
)

// Copied is what a COPY did.
type Copied struct {
	Stored, Created, Rejected int64
	Rejections                []struct { // the first ones
		Line           int64
		Column, Reason string
	}
	Compared map[string]int64 // the rows by how they relate to what was stored, unless all were new
	Notes    []string
}

// Copy runs COPY … FROM with the bytes of the file that it names.
func (c *Client) Copy(ctx context.Context, statement string, file []byte) (*Copied, error) {
	path, err := c.basePath()
	if err != nil {
		return nil, err
	}
	whole, err := c.call(ctx, &transport.Request{
		Method: http.MethodPost, Path: path + "/copy?" + url.Values{"statement": {statement}}.Encode(),
		Body: file, ContentType: "application/octet-stream", Silence: c.options.Timeout, IsStatement: true,
	}, copying)
	if err != nil {
		return nil, err
	}
	return whole.Result, nil
}

// readCopied returns the last line of the answer of a COPY.
func readCopied(a *transport.Attempt) (*answer, error) {
	body, _ := io.ReadAll(a) // an answer that broke off lacks its last line
	body = bytes.TrimSpace(body)
	var last answer
	err := json.Unmarshal(body[bytes.LastIndexByte(body, '\n')+1:], &last)
	switch {
	case err == nil && last.Error != nil:
		last.Error.Status = http.StatusOK
		return nil, last.Error
	case err != nil || last.Result == nil:
		return nil, &transport.Failure{Err: &Error{Code: codeIncomplete, Message: "the answer lacks its end", Status: http.StatusOK}}
	}
	return &last, nil
}
