// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Grpc.Core;
using Raft.Client;
using Raft.Client.Settings;
using Raft.Operator.Api;
using Raft.Operator.Effects.Access;
using Raft.Operator.Effects.Members;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Observation;
using k8s.Models;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>A connection through a forwarded port to a member that has answered.</summary>
/// <param name="Host">The name in the member's certificate.</param>
/// <param name="Secret">The credentials, or null without TLS.</param>
internal sealed record MemberTunnel(PortForward Forward, string Host, V1Secret? Secret, MemberClient Client) : IDisposable
{
    public static readonly Option<string> SecretFlag = new("--secret")
    {
        Description = "The Secret with the credentials, such as that of a RaftUser. Default: the operator's, which has full access.",
    };

    /// <summary>How long a member may take before the next one is tried as well.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(1.5);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>The member's answer when the tunnel was opened.</summary>
    public required MemberProbe Probe { get; init; }

    public (string User, string Password)? Login =>
        ReadLine(Secret, "password") is { } password ? (ReadLine(Secret, "username") ?? "", password) : null;

    /// <summary>Null if the connection does not use TLS.</summary>
    public TlsCredentials? Credentials => CredentialsIn(Secret);

    /// <summary>Connects to any member that has a leader, starting with the leader in the status, which may be out of date.</summary>
    /// <param name="acceptsLearner">Whether a learner will do if no voter answers. It refuses most calls.</param>
    public static async Task<MemberTunnel> OpenAsync(Invocation call, RaftCluster cluster, bool acceptsLearner = false)
    {
        Invocation.RequireAwake(cluster);
        var secret = await ReadSecretAsync(call, cluster);
        var pods = new Queue<string>(PodsOf(cluster).OrderBy(pod => pod != cluster.Status.Leader));
        using var found = CancellationTokenSource.CreateLinkedTokenSource(call.Stop);
        List<Task<MemberTunnel>> attempts = [];
        while (!attempts.Exists(IsServing) && (pods.Count > 0 || attempts.Exists(one => !one.IsCompleted)))
        {
            var running = attempts.FindAll(one => !one.IsCompleted);
            if (pods.TryDequeue(out var pod))
            {
                attempts.Add(OpenAsync(call, cluster, secret, pod, Timeout, found.Token));
                running.Add(attempts[^1]);
            }

            await Task.WhenAny([.. running, Task.Delay(HeadStart, CancellationToken.None)]);
        }

        await found.CancelAsync();
        await ((Task)Task.WhenAll(attempts)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Without a quorum, a member still serves commands such as `endpoint status`.
        var opened = attempts.FindAll(one => one.IsCompletedSuccessfully);
        var best = opened.Find(IsServing) ?? opened.Find(IsVoter) ?? (acceptsLearner ? opened.FirstOrDefault() : null)
            ?? attempts.Find(one => !one.IsCompletedSuccessfully);
        foreach (var unused in opened.Where(one => one != best))
            (await unused).Dispose();
        return await (best ?? throw new PluginException("no voting member is running yet; see `kubectl raft status`"));

        static bool IsVoter(Task<MemberTunnel> attempt) =>
            attempt.Result.Probe is MemberProbe.Initialized { Status: not { IsLearner: true } };

        static bool IsServing(Task<MemberTunnel> attempt) => attempt is
        {
            IsCompletedSuccessfully: true,
            Result.Probe: MemberProbe.Initialized { Status: { Leader: not null, IsLearner: false } report } member,
        }
        && !report.Ailments.ContainsKey(member.MemberId);
    }

    /// <summary>Connects to one member, in any state.</summary>
    public static async Task<MemberTunnel> OpenAsync(Invocation call, RaftCluster cluster, string pod)
    {
        Invocation.RequireAwake(cluster);
        return PodsOf(cluster).Contains(pod)
            ? await OpenAsync(call, cluster, await ReadSecretAsync(call, cluster), pod, Timeout, call.Stop)
            : throw new PluginException($"{pod} is not a member of {cluster.Name()}; use one of {string.Join(", ", PodsOf(cluster))}");
    }

    /// <exception cref="PluginException">The member cannot be reached in time.</exception>
    public static async Task<MemberTunnel> OpenAsync(
        Invocation call, RaftCluster cluster, V1Secret? secret, string pod, TimeSpan timeout, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(timeout);
        var (forward, client) = ((PortForward?)null, (MemberClient?)null);
        try
        {
            forward = await PortForward.StartAsync(call.Api, pod, ClusterNames.ClientPort, limit.Token, call.Stop);
            var host = ClusterNames.Of(cluster).Host(pod);
            client = new MemberClient(host, "127.0.0.1", forward.Port, CredentialsIn(secret), responseBytesMax: null);
            return new(forward, host, secret, client) { Probe = await MemberProber.ProbeAsync(client, new(null, null, limit.Token)) };
        }
        catch (Exception error)
        {
            client?.Dispose();
            forward?.Dispose();
            var cause = limit.IsCancellationRequested ? $"it has not answered within {timeout.TotalSeconds:0} s"
                : PluginException.Describe(error).Trim() is { Length: > 0 } text ? text
                : "the connection has ended";
            throw new PluginException($"cannot connect to {pod}: {cause}");
        }
    }

    /// <summary>Returns null if the cluster does not use TLS.</summary>
    public static async Task<V1Secret?> ReadSecretAsync(Invocation call, RaftCluster cluster)
    {
        if (!cluster.Spec.Tls.Enabled)
            return null;

        var secret = await call.Api.GetAsync<V1Secret>(call.Get(SecretFlag) ?? CertificateNames.Of(cluster).Client);
        var required = (cluster.Spec.Tls.ClientMode, UserSecret.Text(secret, "tls.crt")) switch
        {
            (ClientModes.Plaintext, null) => ["username", "password"],
            (ClientModes.ServerOnly, null) => ["username", "password", "ca.crt"],
            _ => CredentialSecrets.Keys,
        };
        return required.Any(key => UserSecret.Text(secret, key) is null)
            ? throw new PluginException($"secret {secret.Name()} must contain {string.Join(", ", required)}")
            : secret;
    }

    /// <summary>Logs in if the credentials include a password.</summary>
    public async Task<CallOptions> AuthenticateAsync(CancellationToken stop)
    {
        var options = new CallOptions([], cancellationToken: stop);
        if (Login is { } login)
            await new PasswordLogin(() => login).AddTokenAsync(options.Headers!, Client.Auth, stop);
        return options;
    }

    public void Dispose()
    {
        Client.Dispose();
        Forward.Dispose();
    }

    /// <summary>A Secret that was created from a file has that file's byte order mark and line end.</summary>
    private static string? ReadLine(V1Secret? secret, string key) =>
        secret?.Data?.TryGetValue(key, out var bytes) == true ? SettingText.DecodeLine(bytes) : null;

    private static IEnumerable<string> PodsOf(RaftCluster cluster) => Enumerable.Range(0, cluster.Spec.Replicas)
        .Select(ClusterNames.Of(cluster).Pod).Union((cluster.Status.Members ?? []).Select(member => member.Name));

    private static TlsCredentials? CredentialsIn(V1Secret? secret) =>
        UserSecret.Text(secret, "ca.crt") is null ? null : TlsCredentials.Parse(secret!.Data);
}
