//go:build soak

package providers_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
)

func TestSoakGiteaOpensIssuesOnce(t *testing.T) {
	providertest.OpensIssuesOnce(t, giteaSubject(t, giteatest.StartGitea(t)))
}

func TestSoakGiteaPlans(t *testing.T) {
	server := giteatest.StartGitea(t)
	providertest.Plans(t, func() providertest.Subject { return giteaSubject(t, server) })
}
