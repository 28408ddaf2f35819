package boardmongo

import (
	"errors"
	"fmt"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

func TestURIDatabase(t *testing.T) {
	t.Parallel()
	for uri, want := range map[string]string{
		"mongodb://db":                                       "",
		"mongodb://db/?replicaSet=a/b":                       "",
		"mongodb://db?tlsCAFile=/etc/ca.pem":                 "",
		"mongodb://db/production":                            "production",
		"mongodb://u:p%2F@a:1,b:2/staging?authSource=admin":  "staging",
		"mongodb+srv://u:p@c.example.net/my%2Dapp?appName=x": "my-app",
		"mongodb://u:p@db/admin":                             "",
		"mongodb://db/local":                                 "",
		"mongodb://db/config":                                "",
		"mongodb://u@db/$external?authMechanism=PLAIN":       "",
		"mongodb://%2Ftmp%2Fmongodb-27017.sock/app":          "app",
	} {
		require.Equal(t, want, uriDatabase(uri), uri)
	}
}

func TestConnectErrorsNameTheCause(t *testing.T) {
	t.Parallel()
	s := &Store{hosts: "db:27017"}
	const uri = "mongodb://mona:s3cret@db/triggerd"
	for _, code := range []int32{codeAuthenticationFailed, codeAtlasError} {
		failed := mongo.CommandError{Code: code, Message: "bad auth : authentication failed"}
		require.ErrorContains(t, s.connectError(uri, &options.Credential{AuthSource: "triggerd"}, failed), "add authSource=admin")
		require.EqualError(t, s.connectError(uri, &options.Credential{AuthSource: "admin"}, failed), "MongoDB at db:27017 rejects the user or the password in the URI")
	}
	require.ErrorContains(t, s.connectError(uri, nil, errors.New("timeout")), "does not respond")
	lookup := fmt.Errorf("error parsing uri: %w", &net.DNSError{Name: "_mongodb._tcp.db", Err: "no such host"})
	require.ErrorContains(t, uriError(uri, lookup), "DNS lookup")
	require.ErrorContains(t, uriError(uri, errors.New("no scheme")), "is not valid")
}

func TestIndexAdviceFitsTheCause(t *testing.T) {
	t.Parallel()
	for _, code := range []int32{codeBadValue, codeCannotCreateIndex, codeCommandNotSupported, codeFeatureNotSupported} {
		advice := withAdvice(mongo.CommandError{Code: code}).Error()
		require.Contains(t, advice, "DocumentDB and Azure Cosmos DB are not supported")
		require.NotContains(t, advice, "readWrite")
	}
	advice := withAdvice(mongo.CommandError{Code: codeUnauthorized}).Error()
	require.Contains(t, advice, "readWrite")
	require.NotContains(t, advice, "DocumentDB")
}
