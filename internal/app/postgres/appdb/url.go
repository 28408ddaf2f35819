package appdb

import (
	"errors"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// ErrURL says that a connection string can't be read. The parser's own error may repeat the password.
var ErrURL = errors.New("must be a PostgreSQL URL, such as postgres://triggerd_reader:PASSWORD@db.example/app; " +
	"percent-encode the special characters of a password, but not the colon before it, and check the parameters and the files that they name")

// prismaParameters configure Prisma's own client. PostgreSQL would reject them as unknown settings.
var prismaParameters = []string{
	"schema", "pgbouncer", "connection_limit", "pool_timeout", "socket_timeout", "statement_cache_size",
	"max_connection_lifetime", "max_idle_connection_lifetime", "sslaccept",
}

// CheckURL returns an error if Open would: ErrURL, or one that names an unsupported parameter.
func CheckURL(url string) error {
	_, err := parse(url)
	return err
}

func parse(url string) (*pgxpool.Config, error) {
	scheme, rest, isURL := strings.Cut(url, "://")
	if isURL && scheme != "postgres" && scheme != "postgresql" && !strings.Contains(scheme, "=") {
		return nil, ErrURL // the parser would take it for keywords, and connect to the default host
	}
	config, err := pgxpool.ParseConfig(url)
	if err == nil && config.ConnConfig.RuntimeParams["sslaccept"] == "strict" && config.ConnConfig.TLSConfig != nil {
		// Ignoring that parameter of Prisma would accept any certificate.
		separator := " "
		if isURL {
			separator = "&"
		}
		config, err = pgxpool.ParseConfig(strings.TrimSuffix(url, separator) + separator + "sslmode=verify-full")
	}
	if err != nil || misplacesPassword(config.ConnConfig, rest) {
		return nil, ErrURL
	}
	for _, name := range prismaParameters {
		delete(config.ConnConfig.RuntimeParams, name)
	}
	if err := takeLibpqParameters(&config.ConnConfig.Config); err != nil {
		return nil, err
	}
	return config, nil
}

// misplacesPassword reports whether too little or too much percent-encoding has put a part of the password into a field
// that errors repeat. rest is the URL after its scheme.
func misplacesPassword(config *pgx.ConnConfig, rest string) bool {
	credentials := rest[:max(0, strings.LastIndex(rest, "@"))]
	if config.Password == "" && strings.Contains(credentials, ":") && strings.ContainsAny(credentials, "?#") {
		return true
	}
	if strings.Contains(config.User, ":") || strings.Contains(strings.ToUpper(config.User), "%3A") {
		return true
	}
	for name := range config.RuntimeParams {
		if strings.ContainsAny(name, "%:@") { // the parser has taken an encoded URL for a keyword
			return true
		}
	}
	return strings.Contains(config.Host+config.Database, "@")
}
