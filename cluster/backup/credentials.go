package backup

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// credentialsVariable asks for the chain. Without it no file is read and no service is asked.
const credentialsVariable = "MUSTER_S3_CREDENTIALS"

var errNoKeys = errors.New("there are no keys")

// credentialsFor returns the source of a bucket's keys.
func credentialsFor(location string) (*credentials.Credentials, error) {
	key, secret := os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY")
	switch source := os.Getenv(credentialsVariable); {
	case source != "" && source != "env" && source != "chain":
		return nil, fmt.Errorf("%s must be env or chain", credentialsVariable)
	case key != "" && secret != "":
		return credentials.NewStaticV4(key, secret, os.Getenv("AWS_SESSION_TOKEN")), nil
	case source == "chain" && key == "" && secret == "":
		return credentials.New(&chain{}), nil
	case source == "chain":
		return nil, fmt.Errorf("%w for %s: only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set both or neither", errNoKeys, location)
	}
	return nil, fmt.Errorf("%w for %s: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or %s=chain for a profile or a role, for the server to write backups and for the command to read them",
		errNoKeys, location, credentialsVariable)
}

// chain takes keys from Amazon's files of profiles, else from the role of the pod, the container or the machine, and renews them
// before they end. The library's own chain drops the errors, and goes on without keys.
type chain struct{ source credentials.Provider }

// RetrieveWithCredContext implements credentials.Provider. It wraps no cause: a missing file of keys would pass for a missing object.
func (c *chain) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	c.source = nil
	profile := &credentials.FileAWSCredentials{}
	keys, err := profile.RetrieveWithCredContext(cc)
	if err == nil && keys.AccessKeyID != "" {
		c.source = profile
		return keys, nil
	}
	if err == nil {
		err = errors.New("it has none")
	}
	if name := os.Getenv("AWS_PROFILE"); name != "" { // a role is somebody else than who was asked for
		return keys, fmt.Errorf("%w in the profile %q of AWS_PROFILE: %s", errNoKeys, name, err.Error())
	}
	role, noRole := roleProvider()
	if noRole == nil {
		keys, noRole = role.RetrieveWithCredContext(cc)
	}
	if noRole != nil {
		return keys, fmt.Errorf("%w in the environment, in the default profile (%s) or from a role (%s)", errNoKeys, err.Error(), noRole.Error())
	}
	c.source = role
	return keys, nil
}

// Retrieve implements credentials.Provider.
func (c *chain) Retrieve() (credentials.Value, error) { return c.RetrieveWithCredContext(nil) }

// IsExpired implements credentials.Provider.
func (c *chain) IsExpired() bool { return c.source == nil || c.source.IsExpired() }

// roleProvider adds to the library the variables by which Amazon's own programs move or forbid the services of roles.
func roleProvider() (*credentials.IAM, error) {
	role := &credentials.IAM{Client: roleClient}
	switch {
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		role.Endpoint = os.Getenv("AWS_ENDPOINT_URL_STS")
	case os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "", os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
	case strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return nil, errors.New("AWS_EC2_METADATA_DISABLED forbids asking the machine")
	default:
		role.Endpoint = strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	}
	return role, nil
}

// roleClient asks for the keys of a role. The services of a machine or a container speak plain HTTP, which must not pass a proxy.
var roleClient = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
	DialContext: (&net.Dialer{Timeout: 2 * time.Second}).DialContext, DisableKeepAlives: true,
	Proxy: func(r *http.Request) (*url.URL, error) {
		if r.URL.Scheme != "https" {
			return nil, nil
		}
		return http.ProxyFromEnvironment(r)
	},
}}
