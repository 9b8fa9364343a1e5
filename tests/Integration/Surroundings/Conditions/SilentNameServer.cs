// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Raft.Processes;
using Raft.Surroundings.Tests.Trials;

namespace Raft.Surroundings.Tests.Conditions;

/// <summary>The members have host names. The first of two name servers falls silent, and then the applications' member restarts.</summary>
internal sealed class SilentNameServer : Condition
{
    private const string First = "127.0.0.53", Second = "127.0.0.54";

    public override string Name => "name-server";

    /// <summary>The member's lookups wait five seconds for the first name server, and so do those of its peers.</summary>
    public override TimeSpan Tolerance => base.Tolerance + TimeSpan.FromSeconds(10);

    public override bool RestartsMembers => true;

    public override async Task PrepareAsync(TrialScene scene)
    {
        scene.RunInBackground(ServeNamesAsync(First));
        scene.RunInBackground(ServeNamesAsync(Second));
        await ReplaceAsync("resolv.conf", $"nameserver {First}\nnameserver {Second}\n");
        await ReplaceAsync("nsswitch.conf", "hosts: files dns\n");
        foreach (var member in scene.Cluster.Members)
            member.AdvertisedPeerUrl = $"https://{HostOf(member)}:{new Uri(member.PeerUrl).Port}";
        scene.Certificates.IssueForMembers([.. scene.Cluster.Members.Select(HostOf)]);

        async Task ReplaceAsync(string name, string text)
        {
            await File.WriteAllTextAsync($"{scene.Folder}/{name}", text);
            await Shell.RunAsync($"mount --bind {scene.Folder}/{name} /etc/{name}");
        }
    }

    public override async Task HappenAsync(TrialScene scene)
    {
        await Shell.RunAsync($"iptables -w -A INPUT -d {First} -j DROP");
        await scene.InterruptAsync([scene.Home], static process => process.TerminateAsync());
    }

    private static string HostOf(LocalMember member) => $"{member.Name}.cluster.test";

    private static async Task ServeNamesAsync(string address)
    {
        using var server = new UdpClient(new IPEndPoint(IPAddress.Parse(address), 53));
        while (true)
        {
            var query = await server.ReceiveAsync();
            await server.SendAsync(Answer(query.Buffer), query.RemoteEndPoint);
        }
    }

    /// <summary>Gives every name the IPv4 loopback address, and no other record (RFC 1035, section 4.1).</summary>
    private static byte[] Answer(byte[] query)
    {
        const byte HeaderBytes = 12, AddressType = 1, InternetClass = 1, Pointer = 0xC0;

        var nameEnd = Array.IndexOf(query, (byte)0, HeaderBytes);
        var question = query[HeaderBytes..(nameEnd + 5)];
        var isForAddress = query[nameEnd + 2] == AddressType;
        byte[] recursiveResponse = [0x81, 0x80];
        byte[] sectionCounts = [0, 1, 0, (byte)(isForAddress ? 1 : 0), 0, 0, 0, 0];
        byte[] timeToLive = [0, 0, 0, 0];
        byte[] record = [Pointer, HeaderBytes, 0, AddressType, 0, InternetClass, .. timeToLive, 0, 4, 127, 0, 0, 1];
        return [query[0], query[1], .. recursiveResponse, .. sectionCounts, .. question, .. isForAddress ? record : []];
    }
}
