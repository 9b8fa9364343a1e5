// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Recovery;

/// <summary>Waits for a user if restored data has authentication enabled, and the operator is not authorized.</summary>
internal static class AuthorizationRule
{
    public static Step? Decide(ClusterView view) =>
        FindMissingRole(view) is { } problem ? new Step.Wait(problem.Message, RequeueIntervals.Medium) : null;

    public static AgentProblem? FindMissingRole(ClusterView view)
    {
        if (!view.Observation.Bootstrap.IsAccessDenied)
            return null;
        var certificates = CertificateNames.Of(view.Desired.Cluster);
        var user = $"{certificates.Client}.{view.Desired.Names.Namespace}";
        var remedy = !view.Desired.Cluster.Spec.Tls.Enabled
            ? "without TLS, it cannot authenticate. Use a RaftCluster with TLS, or run: etcdctl --user root auth disable"
            : certificates.IssuedByOperator
                ? $"run: etcdctl --user root user add --no-password {user}; etcdctl --user root user grant-role {user} root"
                : $"grant it to a user with the common name of the certificate in Secret {certificates.Client}";
        return new("OperatorNotAuthorized", $"authentication is enabled, and the operator needs the root role; {remedy}");
    }
}
