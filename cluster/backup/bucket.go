package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"

	"github.com/musterdb/muster/query/pattern"
)

// bucket keeps objects below a prefix of an S3 bucket.
type bucket struct {
	connect      func(region string) (*minio.Client, error)
	regional     atomic.Pointer[regionalClient]
	name, prefix string
	pace
}

// regionalClient signs for one region. If that is empty, it asks the bucket.
type regionalClient struct {
	*minio.Client
	region string
}

func (b *bucket) client() *minio.Client { return b.regional.Load().Client }

func (b *bucket) useRegion(region string) error {
	client, err := b.connect(region)
	if err == nil {
		b.regional.Store(&regionalClient{client, region})
	}
	return err
}

var regionName = pattern.Lazy(`^[a-z0-9-]{1,63}$`)

// try is pace.try, and follows a refusal that names another region. The library does that only if it was given none.
func (b *bucket) try(ctx context.Context, what string, request func(ctx context.Context, allow func(bytes int)) error) error {
	used := b.regional.Load().region
	err := b.pace.try(ctx, what, request)
	named := minio.ToErrorResponse(err).Region
	if used == "" || named == used || !regionName().MatchString(named) {
		return err
	}
	if err := b.useRegion(named); err != nil {
		return err
	}
	return b.pace.try(ctx, what, request)
}

// CheckURL says what is wrong with the location of a bucket. One that passes holds no key, and may be logged.
func CheckURL(location string) error {
	_, err := parseBucket(location)
	return err
}

func parseBucket(location string) (*url.URL, error) {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "s3" || u.Host == "" || u.Port() != "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		// The text is not repeated: it may hold a key.
		return nil, errors.New("a store is a folder or s3://BUCKET/PREFIX; the endpoint and the keys come from AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	return u, nil
}

// openBucket takes the endpoint and the keys from the environment alone, so a request cannot direct the server to another host.
func openBucket(location string) (*bucket, error) {
	u, err := parseBucket(location)
	if err != nil {
		return nil, err
	}
	keys, err := credentialsFor(location)
	if err != nil {
		return nil, err
	}
	variable := "AWS_ENDPOINT_URL_S3"
	if os.Getenv(variable) == "" {
		variable = "AWS_ENDPOINT_URL"
	}
	endpoint, err := url.Parse(cmp.Or(os.Getenv(variable), "https://s3.amazonaws.com"))
	if err != nil || endpoint.Scheme != "http" && endpoint.Scheme != "https" || strings.Trim(endpoint.Path, "/") != "" {
		return nil, errors.New(variable + " must be a scheme and a host, such as https://s3.example.com")
	}
	b := &bucket{name: u.Host, prefix: strings.TrimPrefix(strings.Trim(u.Path, "/")+"/", "/"), pace: usualPace}
	b.connect = func(region string) (*minio.Client, error) {
		client, err := minio.New(endpoint.Host, &minio.Options{Creds: keys, Secure: endpoint.Scheme == "https", Region: region, MaxRetries: 3})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", variable, err)
		}
		if os.Getenv(variable) != "" { // else the library calls another host of Amazon's than the one that was named
			client.SetS3EnableDualstack(strings.Contains(endpoint.Host, ".dualstack."))
		}
		return client, nil
	}
	if err := b.useRegion(os.Getenv("AWS_REGION")); err != nil {
		return nil, err
	}
	return b, nil
}

func (b *bucket) put(ctx context.Context, name string, content []byte) error {
	opt := minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true, DisableContentSha256: true}
	return b.try(ctx, "writing "+name, func(ctx context.Context, allow func(int)) error {
		allow(len(content))
		_, err := b.client().PutObject(ctx, b.name, b.prefix+name, bytes.NewReader(content), int64(len(content)), opt)
		return err
	})
}

func (b *bucket) read(ctx context.Context, name string) ([]byte, error) {
	var content bytes.Buffer
	err := b.try(ctx, "reading "+name, func(ctx context.Context, allow func(int)) error {
		body, _, _, err := minio.Core{Client: b.client()}.GetObject(ctx, b.name, b.prefix+name, minio.GetObjectOptions{})
		if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
			return fs.ErrNotExist
		} else if err != nil {
			return err
		}
		defer body.Close()
		for content.Reset(); content.Len() < maxObjectBytes; {
			allow(0)
			if n, err := content.ReadFrom(io.LimitReader(body, progressBytes)); err != nil || n < progressBytes {
				return err
			}
		}
		return nil
	})
	return content.Bytes(), err
}

func (b *bucket) remove(ctx context.Context, name string) error {
	return b.try(ctx, "deleting "+name, func(ctx context.Context, _ func(int)) error {
		return b.client().RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{})
	})
}

func (b *bucket) list(ctx context.Context, prefix string) (names []string, err error) {
	err = b.try(ctx, "listing "+prefix, func(ctx context.Context, allow func(int)) error {
		names = nil
		for o := range b.client().ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + prefix, Recursive: true}) {
			if o.Err != nil {
				return o.Err
			}
			if allow(0); !strings.HasSuffix(o.Key, "/") { // consoles make such objects for folders
				names = append(names, strings.TrimPrefix(o.Key, b.prefix))
			}
		}
		return ctx.Err() // a listing that is cancelled just ends
	})
	if err != nil {
		return nil, err
	}
	slices.Sort(names)
	return names, nil
}

func (b *bucket) anyName(ctx context.Context) (name string, err error) {
	err = b.try(ctx, "listing the store", func(ctx context.Context, _ func(int)) error {
		for o := range b.client().ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix, Recursive: true}) {
			if o.Err != nil || o.Key != b.prefix {
				name = strings.TrimPrefix(o.Key, b.prefix)
				return o.Err
			}
		}
		return ctx.Err()
	})
	return name, err
}
