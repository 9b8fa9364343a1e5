// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Limits.Tests;

/// <summary>Creates tables of limits that do not depend on the machine.</summary>
internal static class TestLimits
{
    public static LimitTable Create(long mebibytes = 8_192, int cores = 2) =>
        new(new ServerOptions { Memory = new(mebibytes << 20) }, new DescriptorLimits(Total: 524_288), cores, []);

    /// <summary>Divides the memory for responses as a member does.</summary>
    public static LimitTable WithResponseBytes(long bytes)
    {
        var limits = Create();
        (limits.ShortResponses.Size, limits.ListParts.Size, limits.WaitingResponses.Size) = (bytes / 4, bytes / 4, bytes);
        limits.LargeResponses.Size = limits.WriteResponses.Size = bytes / 2;
        return limits;
    }

    public static FairLimiter CreateLimiter(long capacity, Sharing sharing = Sharing.UserTurns) => new(CreateLimit(capacity, sharing));

    public static Limit CreateLimit(long capacity, Sharing sharing) =>
        new("test", protects: "", capacity, LimitUnit.Count, sharing, outcome: "", remedy: "");

    public static Caller CallerOf(string user) => new(new FeatureCollection()) { User = user };

    public static Caller CallerAt(string address)
    {
        var features = new FeatureCollection();
        features.Set<IHttpConnectionFeature>(new HttpConnectionFeature { RemoteIpAddress = IPAddress.Parse(address) });
        return new(features);
    }
}
