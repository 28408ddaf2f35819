package appdb

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// This file has the parameters of libpq that pgx doesn't know. pgx would send them to the server, as settings.

// ignoredParameters change neither which server is reached, nor how the connection is protected. The connections have
// Go's TCP keepalives, and each call has a timeout.
var ignoredParameters = []string{
	"keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count", "tcp_user_timeout",
	"fallback_application_name", "load_balance_hosts", "sslcompression", "sslkeylogfile", "gsslib", "gssdelegation",
}

// unsupportedParameter is rejected, unless it is empty or has a harmless value.
type unsupportedParameter struct {
	name     string
	harmless []string
	next     string
}

const (
	noRevocation = "remove it, if you accept that triggerd checks no list of revoked certificates"
	useLogin     = "log in with a password or a client certificate"
)

var unsupportedParameters = []unsupportedParameter{
	{name: "hostaddr", next: "give the address as the host"},
	{name: "replication", harmless: []string{"0", "false", "off", "no"}, next: "remove it, because triggerd needs an ordinary connection"},
	{name: "gssencmode", harmless: []string{"disable", "prefer"}, next: "encrypt the connection with sslmode=verify-full"},
	{name: "requiressl", harmless: []string{"0"}, next: "use sslmode=require"},
	{name: "requirepeer", next: "remove it, or verify the server with sslmode=verify-full"},
	{name: "sslcrl", next: noRevocation},
	{name: "sslcrldir", next: noRevocation},
	{name: "ssl_max_protocol_version", harmless: []string{"TLSv1.3"}, next: "remove it, and the server chooses TLS 1.2 or 1.3"},
	{name: "scram_client_key", next: useLogin},
	{name: "scram_server_key", next: useLogin},
	{name: "oauth_issuer", next: useLogin},
	{name: "oauth_client_id", next: useLogin},
	{name: "oauth_client_secret", next: useLogin},
	{name: "oauth_scope", next: useLogin},
}

// takeLibpqParameters applies, ignores or rejects each of those parameters. An error never has a value, which may be secret.
func takeLibpqParameters(config *pgconn.Config) error {
	take := func(name string) string {
		defer delete(config.RuntimeParams, name)
		return config.RuntimeParams[name]
	}
	for _, name := range ignoredParameters {
		take(name)
	}
	for _, p := range unsupportedParameters {
		if value := take(p.name); value != "" && !slices.Contains(p.harmless, value) {
			return fmt.Errorf("has the parameter %s, which triggerd doesn't support: %s", p.name, p.next)
		}
	}
	return setMinTLS(config, take("ssl_min_protocol_version"))
}

func setMinTLS(config *pgconn.Config, version string) error {
	switch strings.ToLower(version) {
	case "", "tlsv1", "tlsv1.1", "tlsv1.2":
		return nil // Go accepts nothing older than TLS 1.2
	case "tlsv1.3":
	default:
		return errors.New("has an unknown ssl_min_protocol_version: use TLSv1.2 or TLSv1.3")
	}
	attempts := []*tls.Config{config.TLSConfig}
	for _, fallback := range config.Fallbacks {
		attempts = append(attempts, fallback.TLSConfig)
	}
	for _, attempt := range attempts {
		if attempt != nil { // sslmode allows an attempt without TLS
			attempt.MinVersion = tls.VersionTLS13
		}
	}
	return nil
}
