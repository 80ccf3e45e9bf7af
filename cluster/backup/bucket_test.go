package backup

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// halfOf answers with the first half of what the bucket answers.
func halfOf(w http.ResponseWriter, r *http.Request, bucket http.Handler) {
	whole := httptest.NewRecorder()
	bucket.ServeHTTP(whole, r)
	for name, values := range whole.Header() {
		w.Header()[name] = values
	}
	w.Header().Set("Content-Length", strconv.Itoa(whole.Body.Len()))
	w.Write(whole.Body.Bytes()[:whole.Body.Len()/2])
	w.(http.Flusher).Flush()
}

func TestBrokenAnswersAreAskedForAgain(t *testing.T) {
	var breaks atomic.Int64
	var silent atomic.Bool
	s, err := Create(t.Context(), bucketBehind(t, func(w http.ResponseWriter, r *http.Request, bucket http.Handler) {
		if r.Method != http.MethodGet || breaks.Add(-1) < 0 {
			bucket.ServeHTTP(w, r)
			return
		}
		if halfOf(w, r, bucket); silent.Load() {
			<-r.Context().Done()
		}
	}))
	check(t, err)
	m, b := mustBackup(t, s, noise(1, 1000)), s.objects.(*bucket)
	b.pause = 0
	breaks.Store(attempts - 1)
	check(t, s.Verify(t.Context(), m))
	breaks.Store(attempts - 1)
	if ids, err := s.IDs(t.Context()); err != nil || len(ids) != 1 {
		t.Errorf("a listing that broke gave %v, %v", ids, err)
	}
	breaks.Store(attempts)
	refused(t, s.Verify(t.Context(), m), "failed 4 times: unexpected EOF")

	breaks.Store(1000)
	silent.Store(true)
	b.patience = 20 * time.Millisecond
	refused(t, s.Verify(t.Context(), m), "failed 4 times: the bucket was silent")
	_, err = s.IDs(t.Context())
	refused(t, err, "failed 4 times: the bucket was silent")
}

// TestBlobsAreFetchedAtOnce answers no request for a blob until several wait, each for another file.
// A load must not mix the files of two exports.
func TestDownloadRefusesAnObjectThatHasChanged(t *testing.T) {
	b, err := openBucket(fakeBucket(t))
	check(t, err)
	usual := usualPace
	t.Cleanup(func() { usualPace = usual })
	usualPace.pause = 0
	to, err := os.Create(filepath.Join(t.TempDir(), "copy"))
	check(t, err)
	defer to.Close()

	check(t, b.put(t.Context(), "a.csv", []byte("old")))
	replaceOnceListed := func(string) bool {
		check(t, b.put(t.Context(), "a.csv", []byte("new")))
		return true
	}
	_, err = Download(t.Context(), b.name, b.prefix, replaceOnceListed, to)
	refused(t, err, "it has changed since it was listed")
}

func TestBlobsAreFetchedAtOnce(t *testing.T) {
	var waiting sync.WaitGroup
	waiting.Add(downloads - 1)
	s, err := Create(t.Context(), bucketBehind(t, func(w http.ResponseWriter, r *http.Request, bucket http.Handler) {
		if r.Method == http.MethodGet && strings.Contains(r.URL.Path, blobPrefix) {
			waiting.Done()
			waiting.Wait()
		}
		bucket.ServeHTTP(w, r)
	}))
	check(t, err)
	w, err := s.Begin(t.Context(), false)
	check(t, err)
	defer w.Close()
	for i := range byte(downloads - 1) {
		check(t, w.Add(File{Group: "d00"}, writing(noise(i, 100))))
	}
	_, err = w.Commit(time.Now(), 6, testSalt, nil)
	check(t, err)
	check(t, s.Verify(t.Context(), &w.manifest))
}

// mockRoles points every source of the chain at loopback or at an empty folder, and lets the chain dial nothing else. Each key that it
// gives out has ended already, and is called after its source and its number.
func mockRoles(t *testing.T) (url, home string, asked *atomic.Int64) {
	asked, home = new(atomic.Int64), t.TempDir()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		const ended = "2020-01-01T00:00:00Z"
		switch n, source := asked.Add(1), filepath.Base(r.URL.Path); source {
		case "token", "security-credentials":
			fmt.Fprint(w, "machine")
		case "machine", "container":
			fmt.Fprintf(w, `{"Code": "Success", "AccessKeyId": "%s-%d", "SecretAccessKey": "s", "Token": "t", "Expiration": %q}`, source, n, ended)
		case "sts":
			fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
				<AccessKeyId>pod-%d</AccessKeyId><SecretAccessKey>s</SecretAccessKey><Expiration>%s</Expiration>
				</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, n, ended)
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	usual := roleClient
	t.Cleanup(func() { roleClient = usual })
	roleClient = &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != server.Listener.Addr().String() {
			t.Errorf("the chain wants to call %s", address)
			return nil, net.ErrClosed
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}}}
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") && name != "AWS_ENDPOINT_URL" {
			t.Setenv(name, "")
		}
	}
	setenv(t, map[string]string{
		"HOME": home, "AWS_CONFIG_FILE": home + "/config", "AWS_SHARED_CREDENTIALS_FILE": home + "/credentials",
		"AWS_EC2_METADATA_SERVICE_ENDPOINT": server.URL, "AWS_ENDPOINT_URL_STS": server.URL + "/sts",
	})
	return server.URL, home, asked
}

func TestChainOfCredentials(t *testing.T) {
	var signed atomic.Value
	location := bucketBehind(t, func(w http.ResponseWriter, r *http.Request, bucket http.Handler) {
		_, key, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		signed.Store(strings.Split(key, "/")[0])
		bucket.ServeHTTP(w, r)
	})
	roles, home, asked := mockRoles(t)
	usual := usualPace
	usualPace.pause = 0
	defer func() { usualPace = usual }()
	fails := func(says string) {
		t.Helper()
		before := asked.Load()
		_, err := Create(t.Context(), location)
		if refused(t, err, says); asked.Load() != before {
			t.Errorf("a role was asked for, though %v", err)
		}
	}
	signs := func(source string, renewed bool) {
		t.Helper()
		s, err := Create(t.Context(), location)
		check(t, err)
		first := signed.Load().(string)
		_, err = s.IDs(t.Context())
		if check(t, err); !strings.HasPrefix(first, source) || renewed != (signed.Load() != first) {
			t.Errorf("signed by %s and then by %s, want %s", first, signed.Load(), source)
		}
	}
	fails("MUSTER_S3_CREDENTIALS=chain")
	t.Setenv(credentialsVariable, "yes")
	fails("must be env or chain")
	t.Setenv(credentialsVariable, "chain")
	signs("machine", true)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	fails("AWS_EC2_METADATA_DISABLED")
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", roles+"/container")
	signs("container", true)
	check(t, os.WriteFile(home+"/token", []byte("token"), 0o600))
	setenv(t, map[string]string{"AWS_WEB_IDENTITY_TOKEN_FILE": home + "/token", "AWS_ROLE_ARN": "arn:aws:iam::1:role/backups"})
	signs("pod", true)
	t.Setenv("AWS_PROFILE", "backups")
	fails(`in the profile "backups"`)
	check(t, os.WriteFile(home+"/credentials", []byte("[backups]\naws_access_key_id = profile\naws_secret_access_key = s\n"), 0o600))
	signs("profile", false)
	t.Setenv("AWS_ACCESS_KEY_ID", "fixed")
	fails("set both or neither")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	signs("fixed", false)
}

func TestABucketInAnotherRegionIsFollowed(t *testing.T) {
	for code, status := range map[string]int{"AuthorizationHeaderMalformed": http.StatusBadRequest, "PermanentRedirect": http.StatusMovedPermanently} {
		var refusals atomic.Int64
		location := bucketBehind(t, func(w http.ResponseWriter, r *http.Request, bucket http.Handler) {
			if strings.Contains(r.Header.Get("Authorization"), "/eu-north-1/") {
				bucket.ServeHTTP(w, r)
				return
			}
			refusals.Add(1)
			w.Header().Set("X-Amz-Bucket-Region", "eu-north-1")
			w.WriteHeader(status)
			fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
		})
		t.Setenv("AWS_REGION", "us-west-2")
		b, err := openBucket(location)
		check(t, err)
		check(t, b.put(t.Context(), "rows.csv", []byte("id")))
		check(t, b.put(t.Context(), "more.csv", []byte("id")))
		file, err := os.Create(filepath.Join(t.TempDir(), "download"))
		check(t, err)
		defer file.Close()
		objects, err := Download(t.Context(), "backups", "muster/", func(string) bool { return true }, file)
		if err != nil || len(objects) != 2 || refusals.Load() != 2 {
			t.Errorf("%s: %v and %v, after %d refusals", code, objects, err, refusals.Load())
		}
	}
}
