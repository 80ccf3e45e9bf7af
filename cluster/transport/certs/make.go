// Package certs owns certificates: it makes a set in a folder, and turns files into TLS configurations that follow
// the files when they are renewed. It opens no connection and does not decide who must use TLS.
package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/internal/durable"
)

// The parts of a set; each is the files NAME.crt and NAME.key. Peers have an authority of their own, because whoever
// is accepted as a peer can read and change all data.
const (
	clientAuthority = "ca"
	serverLeaf      = "server"
	peerAuthority   = "peer-ca"
	peerLeaf        = "peer"
)

// peerName is the name in every peer's certificate. Nodes change their addresses, so the host is not verified.
const peerName = "peer.muster.internal"

const (
	defaultValidity   = 365 * 24 * time.Hour
	authorityValidity = 10 * defaultValidity
	clockSkew         = time.Hour // a certificate is valid this long before it was made
)

func certFile(dir, part string) string { return filepath.Join(dir, part+".crt") }
func keyFile(dir, part string) string  { return filepath.Join(dir, part+".key") }

// AuthorityFile returns the path of the certificate that clients of a set must trust.
func AuthorityFile(dir string) string { return certFile(dir, clientAuthority) }

// Options describe the certificates that Make signs.
type Options struct {
	// Hosts are names and addresses by which clients reach the servers. Those of loopback are added, and in a renewal those
	// of the old certificate, but for Drop.
	Hosts    []string
	Drop     []string
	Validity time.Duration // default a year
}

// Result says what Make has made.
type Result struct {
	Hosts   []string
	Expires time.Time
	Renewed bool // the authorities existed
}

// Make writes a set of certificates into a folder. If the folder has a set, its authorities sign new certificates for
// the server and the peers.
func Make(dir string, opt Options) (Result, error) {
	if opt.Validity == 0 {
		opt.Validity = defaultValidity
	}
	kept, err := opt.keptHosts(hostsIn(certFile(dir, serverLeaf)))
	if err != nil {
		return Result{}, err
	}
	server := template("Muster server", opt.Validity, x509.ExtKeyUsageServerAuth)
	if err := addHosts(server, slices.Concat(kept, opt.Hosts, loopback)); err != nil {
		return Result{}, err
	}
	peer := template("Muster peer", opt.Validity, x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
	peer.DNSNames = []string{peerName}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return Result{}, err
	}
	renewed := exists(AuthorityFile(dir))
	ofPeers, err := authority(dir, peerAuthority, peerLeaf, "Muster peer CA")
	if err != nil {
		return Result{}, err
	}
	ofClients, err := authority(dir, clientAuthority, serverLeaf, "Muster CA")
	if err != nil {
		return Result{}, err
	}
	err = errors.Join(issue(dir, serverLeaf, server, &ofClients), issue(dir, peerLeaf, peer, &ofPeers))
	return Result{Hosts: hostsOf(server), Expires: server.NotAfter, Renewed: renewed}, err
}

var loopback = []string{"localhost", "127.0.0.1", "::1"}

// keptHosts returns the hosts of the old certificate that are not dropped.
func (opt Options) keptHosts(old []string) ([]string, error) {
	for _, host := range opt.Drop {
		switch {
		case hasHost(loopback, host):
			return nil, fmt.Errorf("%s cannot be dropped: every certificate has the names of loopback", host)
		case hasHost(opt.Hosts, host):
			return nil, fmt.Errorf("%s cannot be both added and dropped", host)
		case !hasHost(old, host):
			return nil, fmt.Errorf("%s cannot be dropped: the certificate is for %q", host, old)
		}
	}
	return slices.DeleteFunc(old, func(host string) bool { return hasHost(opt.Drop, host) }), nil
}

// hasHost compares names whatever their case, and addresses however they are written.
func hasHost(hosts []string, host string) bool {
	ip := net.ParseIP(host)
	return slices.ContainsFunc(hosts, func(h string) bool { return strings.EqualFold(h, host) || ip != nil && ip.Equal(net.ParseIP(h)) })
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func template(name string, validity time.Duration, uses ...x509.ExtKeyUsage) *x509.Certificate {
	now := time.Now()
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(validity),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: uses, BasicConstraintsValid: true,
	}
}

var hostName = regexp.MustCompile(`^(\*\.)?[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$`)

func addHosts(cert *x509.Certificate, hosts []string) error {
	for _, host := range hosts {
		switch ip := net.ParseIP(host); {
		case hasHost(hostsOf(cert), host):
		case ip != nil:
			cert.IPAddresses = append(cert.IPAddresses, ip)
		case hostName.MatchString(host):
			cert.DNSNames = append(cert.DNSNames, host)
		default:
			return fmt.Errorf("%q is not a host; write a name or an address without scheme and port, like db.example.com or 10.0.0.5", host)
		}
	}
	return nil
}

// hostsIn returns the hosts of the certificate in a file, or none if it cannot be read.
func hostsIn(path string) []string {
	text, _ := os.ReadFile(path)
	if block, _ := pem.Decode(text); block != nil {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			return hostsOf(cert)
		}
	}
	return nil
}

func hostsOf(cert *x509.Certificate) []string {
	hosts := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

// authority loads an authority. It makes one only if nothing in the folder depends on an older one.
func authority(dir, part, leaf, name string) (tls.Certificate, error) {
	if !exists(certFile(dir, part)) && !exists(certFile(dir, leaf)) {
		ca := template(name, authorityValidity)
		ca.IsCA, ca.MaxPathLenZero, ca.KeyUsage = true, true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign
		if err := issue(dir, part, ca, nil); err != nil {
			return tls.Certificate{}, err
		}
	}
	ca, err := tls.LoadX509KeyPair(certFile(dir, part), keyFile(dir, part))
	if err != nil {
		return ca, fmt.Errorf("the authority %s cannot sign: %w; renew in the folder that has its key, or make a new set in an empty folder", certFile(dir, part), err)
	}
	if time.Now().After(ca.Leaf.NotAfter) {
		return ca, fmt.Errorf("the authority %s has expired; make a new set in an empty folder", certFile(dir, part))
	}
	return ca, nil
}

// issue writes a new key and its certificate, which signs itself if there is no signer.
func issue(dir, part string, cert *x509.Certificate, signer *tls.Certificate) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	if signer == nil {
		signer = &tls.Certificate{Leaf: cert, PrivateKey: key}
	}
	if cert.NotAfter.After(signer.Leaf.NotAfter) {
		cert.NotAfter = signer.Leaf.NotAfter
	}
	certDER, err := x509.CreateCertificate(rand.Reader, cert, signer.Leaf, key.Public(), signer.PrivateKey)
	if err != nil {
		return err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	if err := writePEM(keyFile(dir, part), "PRIVATE KEY", keyDER, 0o600); err != nil {
		return err
	}
	return writePEM(certFile(dir, part), "CERTIFICATE", certDER, 0o644)
}

func writePEM(path, kind string, der []byte, mode fs.FileMode) error {
	return replaceFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), mode)
}

// replaceFile writes a file in one step, so that a running server never reads half of it.
func replaceFile(path string, content []byte, mode fs.FileMode) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".new-*")
	if err != nil {
		return err
	}
	if err := f.Chmod(mode); err != nil {
		return errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	return durable.Publish(f, content, path)
}
