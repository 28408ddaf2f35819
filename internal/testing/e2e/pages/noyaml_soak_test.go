//go:build soak

package pages_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

func TestSoakGiteaToAPullRequestWithoutYAML(t *testing.T) {
	withoutYAML(t, giteatest.StartGitea(t).Repo(t))
}
