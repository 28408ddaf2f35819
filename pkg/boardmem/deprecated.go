package boardmem

import "github.com/triggerd/triggerd/internal/service/legacy/legacystore"

// deprecatedMethods gives Store the methods of version 0.1.0 (docs/reference/deprecated.md).
type deprecatedMethods = legacystore.Methods

func (s *Store) addDeprecatedMethods() { s.deprecatedMethods = legacystore.New(s) }
