// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Differential.Tests.Comparison;
using Raft.Processes;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.AlarmRequest.Types;
using static Raft.Protocol.Etcd.DowngradeRequest.Types;

namespace Raft.Differential.Tests.Requests;

/// <summary>Generates valid and invalid Cluster and Maintenance requests that do not change the cluster.</summary>
internal sealed class MaintenanceRequests(RandomChoices random)
{
    // Each sequence uses a single alarm (see docs/reference/compatibility.md).
    private readonly AlarmType _alarm = random.Pick(AlarmType.Nospace, AlarmType.Corrupt);
    private readonly ulong _alarmed = random.Pick(0UL, Placeholders.NoMember, Placeholders.OwnMember);

    /// <summary>The only version to which etcd can downgrade.</summary>
    public static string Previous => $"3.{Minor - 1}";

    private static int Minor => EtcdRelease.Version.Minor;

    public IMessage Any() => random.Weighted<IMessage>(
        (2, () => new StatusRequest()),
        (3, () => new HashKVRequest { Revision = random.Percent(70) ? Placeholders.Revision(-random.Between(-1, 8)) : random.Between(-1, 0) }),
        (1, () => new HashRequest()),
        (1, () => new DefragmentRequest()),
        (1, () => new MoveLeaderRequest { TargetID = random.Pick(Placeholders.NoMember, 0UL, Placeholders.OwnMember) }),
        (1, () => new DowngradeRequest { Action = random.Pick(DowngradeAction.Validate, DowngradeAction.Cancel, (DowngradeAction)7), Version = Version() }),
        // Use only invalid versions: a valid downgrade changes the cluster, and DifferentialTests covers that case.
        (1, () => new DowngradeRequest { Action = DowngradeAction.Enable, Version = BadVersion() }),
        (2, () => new MemberListRequest { Linearizable = random.Percent(50) }),
        (1, () => new MemberAddRequest { PeerURLs = { BadUrls() }, IsLearner = random.Percent(50) }),
        (1, () => new MemberRemoveRequest { ID = random.Pick(Placeholders.NoMember, 0UL) }),
        (1, () => new MemberPromoteRequest { ID = random.Pick(Placeholders.NoMember, 0UL, Placeholders.OwnMember) }),
        (1, () => new MemberUpdateRequest { ID = random.Pick(Placeholders.NoMember, 0UL), PeerURLs = { random.Percent(50) ? BadUrls() : ["http://127.0.0.1:1"] } }),
        (1, () => Alarm(AlarmAction.Get, random.Pick(AlarmType.None, AlarmType.Nospace, AlarmType.Corrupt), AnyMember())));

    /// <summary>Activates and deactivates alarms, including alarms for a member that does not exist.</summary>
    public AlarmRequest Alarm() => random.Weighted(
        (3, () => Alarm(AlarmAction.Activate, _alarm, _alarmed)),
        (4, () => Alarm(AlarmAction.Deactivate, _alarm, _alarmed)),
        (1, () => Alarm(AlarmAction.Deactivate, random.Pick(AlarmType.Nospace, AlarmType.Corrupt), AnyMember())),
        (1, () => Alarm(AlarmAction.Get, _alarm, _alarmed)));

    private static AlarmRequest Alarm(AlarmAction action, AlarmType kind, ulong member) =>
        new() { Action = action, Alarm = kind, MemberID = member };

    private ulong AnyMember() => random.Pick(0UL, Placeholders.NoMember, Placeholders.OwnMember);

    private string Version() => random.Percent(40)
        ? random.Pick(Previous, $"{Previous}.0", $"{Previous}.9", $"03.0{Minor - 1}.00", $"{Previous}.0-rc.1+x", $"{Previous}.0-", "3.4.0")
        : BadVersion();

    private string BadVersion() => random.Pick(
        "", "x", "3", Minor == 5 ? "3.5.0" : "3.7.0", "3.8.0", "3.3.0", "4.0", "4.4.0", "v3.4.0", " 3.4.0", "3.4.x", "3.4.0.0",
        "3.4-rc", "3.-4.0", "3.4.0-rc_1", "99999999999999999999.4.0");

    private string[] BadUrls() => random.Pick<string[]>(
        [], [""], ["x"], ["http://"], ["127.0.0.1:2380"], ["http://127.0.0.1"], ["ftp://127.0.0.1:1"], ["http://127.0.0.1:1/"],
        ["http://127.0.0.1:1/path"]);
}
