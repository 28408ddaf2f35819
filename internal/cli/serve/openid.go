package serve

import (
	"fmt"
	"os"
	"strings"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/web"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// OpenIDSecretEnv has the client's secret, which has no flag: command lines are visible to others.
const OpenIDSecretEnv = "TRIGGERD_OIDC_CLIENT_SECRET" //nolint:gosec // a name

// openIDFlags let people sign in with an identity provider.
type openIDFlags struct {
	OIDCIssuer           string   `name:"oidc-issuer" help:"URL of an OpenID Connect provider for signing in." placeholder:"URL"`
	OIDCClientID         string   `name:"oidc-client-id" help:"The client id of triggerd at the identity provider." placeholder:"ID"`
	OIDCClientSecretFile string   `name:"oidc-client-secret-file" help:"File with the client secret, instead of TRIGGERD_OIDC_CLIENT_SECRET." placeholder:"FILE"`
	OIDCScopes           []string `name:"oidc-scopes" help:"Scopes to ask for." default:"openid,email,profile"`
	OIDCGroupsClaim      string   `name:"oidc-groups-claim" help:"The claim that lists a person's groups." default:"groups"`
	OIDCAccess           []string `name:"oidc-access" sep:";" help:"Who may sign in, and with which role; separated by ;. In each tenant, the first match applies. email:ADDRESS or domain:DOMAIN in place of GROUP matches a verified address." placeholder:"GROUP=ROLE:TENANT"`
}

// openID returns the identity provider; nil if there is none.
func (f openIDFlags) openID(publicURL string) (*web.OpenID, error) {
	if f.OIDCIssuer == "" {
		return nil, nil
	}
	o := &web.OpenID{
		Issuer: f.OIDCIssuer, ClientID: f.OIDCClientID, ClientSecret: os.Getenv(OpenIDSecretEnv), Scopes: f.OIDCScopes, GroupsClaim: f.OIDCGroupsClaim, PublicURL: publicURL,
	}
	if f.OIDCClientSecretFile != "" {
		if o.ClientSecret != "" {
			return nil, tracker.Fieldf("--oidc-client-secret-file", "must not be set together with %s", OpenIDSecretEnv)
		}
		text, err := smallfile.Read(f.OIDCClientSecretFile, smallfile.CredentialMaxBytes)
		if err != nil {
			return nil, fmt.Errorf("the file of --oidc-client-secret-file: %w", err)
		}
		o.ClientSecret = strings.TrimSpace(string(text))
	}
	for _, text := range f.OIDCAccess {
		access, err := web.ParseAccess(text)
		if err != nil {
			return nil, err
		}
		o.Access = append(o.Access, access)
	}
	return o, o.Check()
}
