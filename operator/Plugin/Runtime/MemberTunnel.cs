// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Grpc.Core;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Access;
using Raft.Operator.Effects.Members;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Certificates;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>A connection to a member through a forwarded port.</summary>
/// <param name="Secret">The credentials, or null without TLS.</param>
internal sealed record MemberTunnel(PortForward Forward, V1Secret? Secret, MemberClient Client) : IDisposable
{
    public static readonly Option<string> SecretFlag = new("--secret")
    {
        Description = "The Secret with the credentials, such as that of a RaftUser. Default: the operator's, which has full access.",
    };

    public (string User, string Password)? Login =>
        UserSecret.Text(Secret, "password") is { } password ? (UserSecret.Text(Secret, "username") ?? "", password) : null;

    /// <param name="pod">The member, or null for the leader.</param>
    public static async Task<MemberTunnel> OpenAsync(Invocation call, RaftCluster cluster, string? pod = null)
    {
        var names = ClusterNames.Of(cluster);
        pod ??= cluster.Status?.Leader ?? names.Pod(0);
        var secret = cluster.Spec.Tls.Enabled
            ? await call.Api.GetAsync<V1Secret>(call.Get(SecretFlag) ?? CertificateNames.Of(cluster).Client)
            : null;
        if (secret is not null && CredentialSecrets.Keys.Any(key => UserSecret.Text(secret, key) is null))
            throw new PluginException($"secret {secret.Name()} must contain {string.Join(", ", CredentialSecrets.Keys)}");

        var forward = await PortForward.StartAsync(call.Api, pod, call.Stop);
        var credentials = TlsCredentials.Parse(secret?.Data);
        return new(forward, secret, new MemberClient(names.Host(pod), "127.0.0.1", forward.Port, credentials, responseBytesMax: null));
    }

    /// <summary>Logs in if the credentials include a password.</summary>
    public async Task<CallOptions> AuthenticateAsync(CancellationToken stop)
    {
        var options = new CallOptions([], cancellationToken: stop);
        if (Login is var (user, password))
            options.Headers!.Add("token", (await Client.Auth.AuthenticateAsync(new() { Name = user, Password = password }, options)).Token);
        return options;
    }

    public void Dispose()
    {
        Client.Dispose();
        Forward.Dispose();
    }
}
