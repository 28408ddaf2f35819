package appdb

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAURLMayHavePrismasParameters(t *testing.T) {
	t.Parallel()
	config, err := parse("postgresql://reader:s3cret@db.example/app?schema=public&connection_limit=1&pool_timeout=0&socket_timeout=5&pgbouncer=true" +
		"&statement_cache_size=0&max_connection_lifetime=60&max_idle_connection_lifetime=60&sslaccept=accept_invalid_certs&application_name=rules")
	require.NoError(t, err)
	require.Equal(t, map[string]string{"application_name": "rules"}, config.ConnConfig.RuntimeParams)
}

func TestPrismasStrictModeVerifiesTheCertificate(t *testing.T) {
	t.Parallel()
	for _, url := range []string{
		"postgres://reader@db.example/app?sslaccept=strict",
		"postgres://reader@db.example/app?sslaccept=strict&sslmode=require&",
		"host=db.example sslmode=require sslaccept=strict",
	} {
		config, err := parse(url)
		require.NoError(t, err, url)
		require.False(t, config.ConnConfig.TLSConfig.InsecureSkipVerify, url)
		require.Empty(t, config.ConnConfig.Fallbacks, url)
		require.Empty(t, config.ConnConfig.RuntimeParams, url)
	}
	config, err := parse("postgres://reader@db.example/app?sslmode=disable&sslaccept=strict")
	require.NoError(t, err)
	require.Nil(t, config.ConnConfig.TLSConfig)
}

func TestAURLWithEncodedDelimitersIsRejected(t *testing.T) {
	t.Parallel()
	for _, url := range []string{
		"postgres://reader%3As3cret@db.example/app",
		"postgres://reader%3as3:cret@db.example/app",
		"postgres://reader%253as3cret@db.example/app",
		"postgres://reader%3As3cret%40db.example/app",
		"postgres://db.example/app?user=reader:s3cret",
		"postgres%3A%2F%2Freader%3As3cret%40db.example%2Fapp?sslmode=require",
	} {
		require.ErrorIs(t, CheckURL(url), ErrURL, url)
	}
	require.NoError(t, CheckURL("postgres://reader%40server:s3%3Ac%40ret@db.example/app?options=-c%20search_path%3Dapp"))
}
