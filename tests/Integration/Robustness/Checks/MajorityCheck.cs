// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Checks;

/// <summary>Checks that members accept writes while a fault lasts.</summary>
internal static class MajorityCheck
{
    public const int Seconds = 15;

    /// <summary>Needs a commit and several packets, but changes no key, and so leaves the recorded history complete.</summary>
    private static readonly DeleteRangeRequest Write = new() { Key = ByteString.CopyFromUtf8("absent".PadRight(4_000)) };

    /// <summary>Returns a member that has not accepted a write in time, or null.</summary>
    public static async Task<TestbedMember?> FindBlockedAsync(IEnumerable<TestbedMember> members)
    {
        var timeout = ActiveTimeout.OfSeconds(Seconds);
        foreach (var member in members)
        {
            while (!await TryWriteAsync(member))
            {
                if (timeout.HasExpired)
                    return member;
                await Task.Delay(100);
            }
        }

        return null;
    }

    private static async Task<bool> TryWriteAsync(TestbedMember member)
    {
        try
        {
            await member.KeyValue.DeleteRangeAsync(Write, deadline: TestbedCluster.Deadline(2));
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }
}
