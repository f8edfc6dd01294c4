// Package gwconf compiles the official Gateway API conformance suite into one test binary.
package gwconf

import (
	"testing"

	"sigs.k8s.io/gateway-api/conformance"
)

func TestConformance(t *testing.T) { conformance.RunConformance(t) }
