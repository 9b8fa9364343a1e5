// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>
/// A bridge that connects the members' network namespaces to the clients. Packets are silently dropped at the receiver, as with a broken
/// cable. Links are slowed down by netem if the kernel supports it, otherwise by a token bucket, whose queue delays the packets.
/// </summary>
internal sealed class BridgeNetwork
{
    private readonly string _subnet;
    private readonly bool _hasNetem;

    private BridgeNetwork(int id, bool hasNetem)
    {
        Id = id;
        _subnet = $"10.213.{id}";
        _hasNetem = hasNetem;
    }

    /// <summary>Distinguishes concurrent runs on this machine.</summary>
    public int Id { get; }

    /// <summary>The directory that holds this run's files.</summary>
    public string Folder => $"/run/raft-robustness/{Id}";

    public static async Task<BridgeNetwork> CreateAsync()
    {
        await Shell.RunAsync($"bash {Path.Combine(AppContext.BaseDirectory, "Testbed", "cleanup.sh")}");
        var id = 1;
        while ((await Shell.TryAsync($"ip link add rbt{id} type bridge")).ExitCode != 0)
        {
            if (++id > 250)
                throw new InvalidOperationException("cannot create a bridge: 'ip link add rbt1 type bridge' fails");
        }
        Directory.CreateDirectory($"/run/raft-robustness/{id}");
        await File.WriteAllTextAsync($"/run/raft-robustness/{id}.pid", $"{System.Environment.ProcessId}");
        await Shell.RunAsync($"bash {Repository.Find("operator/deploy/private-networks.sh")} 10.213.{id}.0/24");
        await Shell.RunAsync($"ip addr add 10.213.{id}.254/24 dev rbt{id}");
        await Shell.RunAsync($"ip link set rbt{id} up");
        await Shell.RunAsync($"iptables -w -I FORWARD -i rbt{id} ! -o rbt{id} -j DROP");
        // Docker sets the FORWARD policy to DROP, which also applies to traffic within a bridge.
        await Shell.RunAsync($"iptables -w -I FORWARD -i rbt{id} -o rbt{id} -j ACCEPT");
        var hasNetem = (await Shell.TryAsync($"tc qdisc add dev rbt{id} root netem delay 0ms")).ExitCode == 0;
        await Shell.TryAsync($"tc qdisc del dev rbt{id} root");
        return new BridgeNetwork(id, hasNetem);
    }

    public string NamespaceOf(int member) => $"rbt-{Id}-{member}";

    public string AddressOf(int member) => $"{_subnet}.{member + 1}";

    public async Task ConnectAsync(int member)
    {
        var (space, link) = (NamespaceOf(member), $"rbt{Id}v{member}");
        await Shell.RunAsync($"ip netns add {space}");
        await Shell.RunAsync($"ip link add {link} type veth peer name eth0 netns {space}");
        await Shell.RunAsync($"ip link set {link} master rbt{Id} up");
        await Shell.RunAsync($"ip -n {space} addr add {AddressOf(member)}/24 dev eth0");
        await Shell.RunAsync($"ip -n {space} link set eth0 up");
        await Shell.RunAsync($"ip -n {space} link set lo up");
    }

    /// <summary>Drops all packets from one member to another.</summary>
    public Task DropAsync(int from, int to) => DropAsync(AddressOf(from), to, "");

    /// <summary>Drops a percentage of the packets from one member to another.</summary>
    public Task DropRandomlyAsync(int from, int to, int percent) =>
        DropAsync(AddressOf(from), to, $"-m statistic --mode random --probability 0.{percent:D2} ");

    /// <summary>Drops the full-size packets from one member to another, as a link with a wrong MTU does.</summary>
    public Task DropLargeAsync(int from, int to) => DropAsync(AddressOf(from), to, "-m length --length 1401:65535 ");

    /// <summary>Drops all packets from clients to a member.</summary>
    public Task DropClientsAsync(int member) => DropAsync($"{_subnet}.254", member, "");

    /// <summary>Throttles all traffic to and from a member.</summary>
    public async Task ThrottleAsync(int member, int kilobitsPerSecond)
    {
        var limit = _hasNetem
            ? $"netem delay {40_000 / kilobitsPerSecond}ms 50ms"
            : $"tbf rate {kilobitsPerSecond}kbit burst 4kb latency 2s";
        await Shell.RunAsync($"ip netns exec {NamespaceOf(member)} tc qdisc replace dev eth0 root {limit}");
        await Shell.RunAsync($"tc qdisc replace dev rbt{Id}v{member} root {limit}");
    }

    /// <summary>Heals all network faults that affect a member.</summary>
    public async Task HealAsync(int member)
    {
        await Shell.RunAsync($"ip netns exec {NamespaceOf(member)} iptables -w -F INPUT");
        await Shell.TryAsync($"ip netns exec {NamespaceOf(member)} tc qdisc del dev eth0 root");
        await Shell.TryAsync($"tc qdisc del dev rbt{Id}v{member} root");
    }

    /// <summary>Removes the network and kills all processes in it.</summary>
    public Task RemoveAsync() => Shell.RunAsync($"bash {Path.Combine(AppContext.BaseDirectory, "Testbed", "cleanup.sh")} {Id}");

    private async Task DropAsync(string address, int to, string match) =>
        await Shell.RunAsync($"ip netns exec {NamespaceOf(to)} iptables -w -A INPUT -s {address} {match}-j DROP");
}
