package ops

import (
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/problemkind"
	"github.com/triggerd/triggerd/internal/rule/naming"
)

func TestTheTableOfProblemsHasTheKindsOfTheAPI(t *testing.T) {
	t.Parallel()
	var codes []string
	for _, kind := range problemkind.Table {
		codes = append(codes, kind.Code)
	}
	field, _ := reflect.TypeFor[Trouble]().FieldByName("Kind")
	require.Equal(t, strings.Join(codes, ","), field.Tag.Get("enum"))
}

func TestEachKindOfProblemHasItsTexts(t *testing.T) {
	t.Parallel()
	for _, kind := range problemkind.Table {
		trouble := Trouble{Kind: TroubleKind(kind.Code), Tenant: "acme", Bot: "billing", Repository: "acme/shop", Count: 2}
		require.NotEmpty(t, kind.Severities, kind.Code)
		require.NotEmpty(t, trouble.Title(), kind.Code)
		summary := trouble.memberSummary(naming.Names{})
		require.NotContains(t, trouble.Title()+summary, "{", "a placeholder of %s is unknown", kind.Code)
		require.Equal(t, strings.Contains(kind.Title+kind.Member, "{count}"), kind.Counts != "", kind.Code)
	}
}

func TestAKindOfALaterReleaseIsAWarningWithItsCode(t *testing.T) {
	t.Parallel()
	trouble := Trouble{Kind: "later"}
	require.Equal(t, "later", trouble.Title())
	require.Equal(t, []string{"warning"}, trouble.Kind.row().Severities)
}
