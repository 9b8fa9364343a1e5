// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Limits;
using Raft.Server.Options;

namespace Raft.ServerComponents.Tests;

/// <summary>Creates tables of limits that do not depend on the machine.</summary>
internal static class TestLimits
{
    public static LimitTable Create(long mebibytes = 8_192, int cores = 2) =>
        new(new ServerOptions { Memory = new(mebibytes << 20) }, new DescriptorLimits(Total: 524_288), cores, []);
}
