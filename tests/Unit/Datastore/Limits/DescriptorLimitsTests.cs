// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Settings;

namespace Raft.Limits.Tests;

public sealed class DescriptorLimitsTests
{
    [Theory]
    [InlineData(400, 96)]
    [InlineData(1_024, 96)]
    [InlineData(20_000, 956)]
    [InlineData(65_536, 3_268)]
    public void Two_stores_and_all_connections_leave_descriptors_for_the_log_and_the_runtime(long total, int storeFiles)
    {
        var limits = new DescriptorLimits(total);

        Assert.Equal(storeFiles, limits.StoreFiles);
        Assert.Equal(120, total - limits.ClientConnections - limits.PeerConnections - limits.MetricsConnections - (2 * storeFiles));
    }

    [Fact]
    public void With_the_usual_limit_of_a_container_the_store_keeps_all_its_files_open() =>
        Assert.Null(new DescriptorLimits(524_288).StoreFiles);
}
