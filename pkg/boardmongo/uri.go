package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"slices"
	"strings"
	"syscall"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/topology"

	"github.com/triggerd/triggerd/internal/store/majority"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// databaseDefault is the database used when none is named.
const databaseDefault = "triggerd"

// systemDatabases are MongoDB's own. A URI names one only to authenticate there.
var systemDatabases = []string{"admin", "local", "config", "$external"}

// splitURI returns the path of a valid URI, without its slash, and the query.
func splitURI(uri string) (path, query string) {
	_, rest, _ := strings.Cut(uri, "://")
	if _, hosts, ok := strings.Cut(rest, "@"); ok {
		rest = hosts
	}
	rest, query, _ = strings.Cut(rest, "?")
	_, path, _ = strings.Cut(rest, "/")
	return path, query
}

// uriDatabase returns the database that a valid URI names for data, or "".
func uriDatabase(uri string) string {
	path, _ := splitURI(uri)
	name, err := url.QueryUnescape(path) // as the driver does
	if err != nil || slices.Contains(systemDatabases, strings.ToLower(name)) {
		return ""
	}
	return name
}

// finding is the result of looking for something in a database.
type finding int

const (
	absent finding = iota
	present
	denied // the user may not read the database
)

// chooseDatabase returns the database to use if the caller names none. That is the URI's, unless
// it has no installation and the fallback has an older one, whose version may have ignored the URI's database.
func (s *Store) chooseDatabase(ctx context.Context, uri, fallback string) (string, error) {
	name := uriDatabase(uri)
	if name == "" || name == fallback {
		return fallback, nil
	}
	marker, err := asFinding(s.contains(ctx, s.database(name), collSchema, bson.D{{Key: "_id", Value: formatKey}}))
	if err != nil || marker == present {
		return name, err
	}
	older, err := asFinding(s.isFallback(ctx, s.database(fallback), marker))
	if err != nil || older != present {
		return name, err
	}
	s.warnings = append(s.warnings, Problem{
		What: fmt.Sprintf("The MongoDB URI names the database %s, but this installation stays in the database %s.", name, fallback),
		Do:   fmt.Sprintf("Set --database %s (TRIGGERD_DATABASE, or Params.Database in Go) to confirm that, or --database %s for a separate installation.", fallback, name),
	})
	return fallback, nil
}

// isFallback reports whether db has an installation of version 0.5.0 or earlier. named is the finding for the
// URI's database. A user who may not read that names it only to authenticate, so an empty installation counts too.
func (s *Store) isFallback(ctx context.Context, db *mongo.Database, named finding) (bool, error) {
	isNew, err := s.contains(ctx, db, collSchema, bson.D{{Key: "_id", Value: formatKey}, {Key: "no_fallback", Value: true}})
	if isNew || err != nil {
		return false, err
	}
	found, err := s.hasInstallation(ctx, db)
	if found || err != nil || named != denied {
		return found, err
	}
	return s.contains(ctx, db, collSchema, bson.D{})
}

func asFinding(found bool, err error) (finding, error) {
	switch {
	case isDenied(err):
		return denied, nil
	case found:
		return present, nil
	}
	return absent, err
}

// isDenied reports whether the user lacks a role for a command.
func isDenied(err error) bool { return hasCode(err, codeUnauthorized) || hasCode(err, codeAtlasError) }

// hasInstallation reports whether a database has a tenant or a token, of any format.
func (s *Store) hasInstallation(ctx context.Context, db *mongo.Database) (bool, error) {
	for _, coll := range []string{collTenants, collTokens} {
		if found, err := s.contains(ctx, db, coll, bson.D{}); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// uriError describes why the driver rejected a URI. It resolves mongodb+srv:// names while parsing.
func uriError(uri string, err error) error {
	if dns, ok := errors.AsType[*net.DNSError](err); ok {
		return fmt.Errorf("the DNS lookup of the host in the MongoDB URI failed: %s. Check the name and the network", redact.URI(dns.Error(), uri))
	}
	return fmt.Errorf("the MongoDB URI is not valid: %s", redact.URI(err.Error(), uri))
}

// connectError describes why the first command to a server failed.
func (s *Store) connectError(uri string, auth *options.Credential, err error) error {
	if s.MajorityUnreachable() {
		return fmt.Errorf("MongoDB at %s has no primary: %w. %s", s.hosts, majority.ErrMissing, majority.Advice)
	}
	const codeUserNotFound = 11 // for a certificate
	if !hasCode(err, codeAuthenticationFailed) && !hasCode(err, codeUserNotFound) && !hasCode(err, codeAtlasError) {
		return fmt.Errorf("MongoDB at %s does not respond%s: %s", s.hosts, s.tlsAdvice(err), redact.URI(err.Error(), uri))
	}
	if auth != nil && strings.EqualFold(auth.AuthMechanism, "MONGODB-X509") {
		return fmt.Errorf("MongoDB at %s rejects the client certificate: create a user with its subject as the name, in the database $external", s.hosts)
	}
	advice := ""
	if auth != nil && auth.AuthSource == uriDatabase(uri) {
		advice = fmt.Sprintf(". The user was looked up in the database %s: if it is defined in admin, add authSource=admin to the URI", auth.AuthSource)
	}
	return fmt.Errorf("MongoDB at %s rejects the user or the password in the URI%s", s.hosts, advice)
}

// tlsAdvice returns a hint if a server accepted the connection and then closed it, as one does that requires
// TLS or a client certificate.
func (s *Store) tlsAdvice(err error) string {
	selection, _ := errors.AsType[topology.ServerSelectionError](err)
	for i := range selection.Desc.Servers {
		err = errors.Join(err, selection.Desc.Servers[i].LastError)
	}
	switch {
	case !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET):
		return ""
	case s.plaintext:
		return " (if it requires TLS, add tls=true to the URI)"
	}
	return " (check that it uses TLS, and accepts the certificate in tlsCertificateKeyFile)"
}

// openDatabase selects the database and checks its format.
func (s *Store) openDatabase(ctx context.Context, p Params) error {
	name := p.Database
	var err error
	if name == "" {
		name, err = s.chooseDatabase(ctx, p.URI, databaseDefault)
	}
	if err == nil {
		s.db = s.database(name)
		err = s.checkFormat(ctx, p.command)
	}
	if isDenied(err) {
		return fmt.Errorf("MongoDB at %s denies access to the database %s. Put a user with the role readWrite on it into the URI, or choose another with --database: %w", s.hosts, name, err)
	}
	if err != nil {
		return fmt.Errorf("open the database %s at %s: %w", name, s.hosts, err)
	}
	return nil
}
