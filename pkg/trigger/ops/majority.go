package ops

import "github.com/triggerd/triggerd/internal/store/majority"

// TroubleNoMajority says that the database can't confirm writes. No gauge or alert has this kind, because both
// need a write.
const TroubleNoMajority TroubleKind = majority.Code

// NoMajority returns the trouble of a database that has no majority.
func NoMajority() Trouble {
	return Trouble{Kind: TroubleNoMajority, Severity: SeverityCritical, Next: majority.Advice}
}
