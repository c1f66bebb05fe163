package programs

import (
	"context"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/metrics"
)

var clientExpiry = metrics.Gauge("jubatus_client_expiry_timestamp_seconds",
	"When a client's credential expires: its token, or the last certificate with its name. Only jubatus up has it.",
	"credential", "name")

// credentials returns the expiring credentials of the clients of "jubatus up", or none while the coordination
// service does not answer.
func (p *process) credentials(ctx context.Context, limit time.Duration) ([]diagnosis.Credential, error) {
	c := p.up.coordinator.Load()
	if c == nil || !(*c).Session().Valid {
		return nil, nil
	}

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return diagnosis.Credentials(ctx, *c)
}

// reportCredentials sets the metric for each credential.
func (p *process) reportCredentials(set metrics.Set) {
	all, err := p.credentials(context.Background(), riskLimit)
	if err != nil {
		p.logger.Debug("the clients' credentials are not known: " + err.Error())
	}
	for _, c := range all {
		set(clientExpiry, float64(c.Expires.Unix()), c.Kind, strings.ToValidUTF8(c.Name, "?"))
	}
}

// warningsLimit is the timeout for reading the warnings of a page.
const warningsLimit = 4 * time.Second

// checkWarnings returns the warnings of "jubatus cluster check", or a fault that says why they are not known.
func (p *process) checkWarnings(ctx context.Context) []activity.Risk {
	warnings, err := p.up.warnings.Get(ctx, func(ctx context.Context) ([]activity.Risk, error) {
		risks, err := p.risks(ctx, warningsLimit)
		if err != nil {
			return nil, err
		}
		credentials, err := p.credentials(ctx, warningsLimit)
		return append(risks, diagnosis.ExpiryRisks(credentials, time.Now())...), err
	})
	if err == nil {
		return warnings
	}

	unknown := activity.Risk{
		Cost: activity.CostFault, What: activity.Visible("the warnings are not known: "+err.Error(), 300), Remedy: diagnosis.RunCheck,
	}
	return append([]activity.Risk{unknown}, warnings...)
}
