package appdb

import (
	"crypto/tls"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestAURLWithLibpqsHarmlessParametersConnects(t *testing.T) {
	t.Parallel()
	url := testpg.Kanban(t).URL(testpg.Reader) + "&keepalives=1&keepalives_idle=30&keepalives_interval=5&keepalives_count=3&tcp_user_timeout=9000" +
		"&fallback_application_name=app&load_balance_hosts=random&sslcompression=0&gssencmode=disable&gsslib=gssapi&gssdelegation=0" +
		"&ssl_min_protocol_version=TLSv1.2&ssl_max_protocol_version=TLSv1.3&requiressl=0&replication=false&sslcrl=&sslkeylogfile="
	config, err := parse(url)
	require.NoError(t, err)
	require.Empty(t, config.ConnConfig.RuntimeParams, "PgBouncer rejects also the settings that PostgreSQL knows")

	db, err := Open(t.Context(), url)
	require.NoError(t, err)
	defer db.Close()
	require.NoError(t, db.Check(t.Context()))
}

func TestAParameterThatCannotBeIgnoredIsRejectedByName(t *testing.T) {
	t.Parallel()
	for _, parameter := range []string{
		"hostaddr=192.0.2.1", "replication=database", "gssencmode=require", "requiressl=1", "requirepeer=s3cret", "sslcrl=s3cret.crl",
		"sslcrldir=s3cret", "ssl_min_protocol_version=s3cret", "ssl_max_protocol_version=TLSv1.1", "scram_client_key=s3cret",
		"scram_server_key=s3cret", "oauth_issuer=s3cret", "oauth_client_id=s3cret", "oauth_client_secret=s3cret", "oauth_scope=s3cret",
	} {
		name, _, _ := strings.Cut(parameter, "=")
		for _, url := range []string{"postgres://reader@db.example/app?" + parameter, "host=db.example " + parameter} {
			err := CheckURL(url)
			require.ErrorContains(t, err, name)
			require.NotContains(t, err.Error(), "s3cret")
		}
	}
}

func TestTheOldestVersionOfTLSHoldsForEachHost(t *testing.T) {
	t.Parallel()
	config, err := parse("postgres://reader@one.example,two.example/app?sslmode=require&ssl_min_protocol_version=TLSv1.3")
	require.NoError(t, err)
	require.EqualValues(t, tls.VersionTLS13, config.ConnConfig.TLSConfig.MinVersion)
	require.Len(t, config.ConnConfig.Fallbacks, 1)
	require.EqualValues(t, tls.VersionTLS13, config.ConnConfig.Fallbacks[0].TLSConfig.MinVersion)
}
