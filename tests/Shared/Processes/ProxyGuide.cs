// SPDX-License-Identifier: Apache-2.0

namespace Raft.Processes;

/// <summary>Adapts the configurations in <c>docs/how-to/use-a-load-balancer.md</c> to local members.</summary>
public static class ProxyGuide
{
    /// <param name="guide">The text of the page.</param>
    /// <param name="proxy">The language of the code block: haproxy or nginx.</param>
    /// <param name="address">The host and the port on which the proxy listens.</param>
    public static string Configure(string guide, string proxy, string address, IEnumerable<LocalMember> members)
    {
        var text = guide.Split($"```{proxy}\n")[1].Split("```")[0].Replace("0.0.0.0:2379", address, StringComparison.Ordinal);
        foreach (var member in members)
        {
            var (listed, actual, check) = ($"{member.Name}.example.com:2379", $"127.0.0.1:{member.ClientPort}", new Uri(member.MetricsUrl));
            text = text.Replace($"{listed} check port 2381", $"{actual} check port {check.Port}", StringComparison.Ordinal)
                .Replace(listed, actual, StringComparison.Ordinal);
        }

        return text.Contains("example.com", StringComparison.Ordinal)
            ? throw new InvalidOperationException($"the guide's configuration for {proxy} names a host that is not a member")
            : text;
    }
}
