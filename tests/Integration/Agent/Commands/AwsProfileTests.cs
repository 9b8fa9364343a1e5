// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Raft.Agent.Tests.Harness;
using Raft.Processes;

namespace Raft.Agent.Tests.Commands;

/// <summary>The real program finds its credentials. One local server acts as the sign-on portal, the store and a proxy.</summary>
public sealed class AwsProfileTests : IDisposable
{
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("raft-home-");
    private readonly ConcurrentQueue<string> _signatures = [];

    public void Dispose() => _home.Delete(recursive: true);

    [Fact]
    public async Task A_profile_with_single_sign_on_gets_its_keys_from_the_portal()
    {
        await SignOnAsync(DateTime.UtcNow.AddHours(1));

        await ListAsync(0, ("AWS_PROFILE", "work\r"));

        Assert.Matches("Credential=from-portal/[0-9]+/eu-central-1/s3/", Assert.Single(_signatures));
    }

    [Fact]
    public async Task An_expired_sign_on_is_reported_at_once()
    {
        await SignOnAsync(DateTime.UtcNow.AddHours(-1));

        var output = await ListAsync(75, ("AWS_PROFILE", "work"));

        Assert.Contains("SSO", output, StringComparison.Ordinal);
        Assert.DoesNotContain("retrying", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_profile_that_the_SDK_cannot_use_is_reported_with_the_cause()
    {
        _home.CreateSubdirectory(".aws");
        await File.WriteAllTextAsync(
            $"{_home}/.aws/config", "[default]\nregion = eu-central-1\nlogin_session = arn:aws:iam::111111111111:user/backups\n");

        Assert.Contains("AWSSDK.Signin", await ListAsync(75), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_from_a_file_with_Windows_line_ends_work()
    {
        await ListAsync(0, ("AWS_ACCESS_KEY_ID", "backup\r"), ("AWS_SECRET_ACCESS_KEY", "secret\r"), ("AWS_REGION", "eu-west-1\r"));

        Assert.Matches("Credential=backup/[0-9]+/eu-west-1/s3/", Assert.Single(_signatures));
    }

    [SuppressMessage("Security", "CA5350", Justification = "The AWS tools name a cached token by this hash.")]
    private async Task SignOnAsync(DateTime expiry)
    {
        var cache = _home.CreateSubdirectory(".aws/sso/cache");
        await File.WriteAllTextAsync($"{_home}/.aws/config", """
            [profile work]
            region = eu-central-1
            sso_session = company
            sso_account_id = 111111111111
            sso_role_name = Backups
            [sso-session company]
            sso_region = eu-central-1
            sso_start_url = https://portal.invalid/start
            """);
        await File.WriteAllTextAsync(
            $"{cache}/{Convert.ToHexStringLower(SHA1.HashData("company"u8))}.json",
            $$"""{"accessToken": "token", "expiresAt": "{{expiry:s}}Z", "startUrl": "https://portal.invalid/start"}""");
    }

    private async Task<string> ListAsync(int expectedCode, params (string Name, string Value)[] given)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var server = builder.Build();
        server.Urls.Add("http://127.0.0.1:0");
        server.Run(AnswerAsync);
        await server.StartAsync();

        // Empty values hide any credentials of the person who runs the tests.
        var variables = Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(static name => name.StartsWith("AWS_", StringComparison.Ordinal)).ToDictionary(static name => name, static _ => "");
        var url = server.Urls.Single();
        (string, string)[] local =
        [
            ("HOME", _home.FullName), ("AWS_EC2_METADATA_DISABLED", "true"), ("AWS_ENDPOINT_URL", url), ("https_proxy", url),
            ("no_proxy", "127.0.0.1"),
        ];
        foreach (var (name, value) in local.Concat(given))
            variables[name] = value;

        await using var agent = ChildProcess.Start(AgentProcess.ProgramPath, ["list", "--store=s3://bucket"], variables);
        Assert.True(await agent.WaitForExitAsync() == expectedCode, agent.Output);
        return agent.Output;
    }

    private Task AnswerAsync(HttpContext context)
    {
        if (context.Request.Headers["x-amz-sso_bearer_token"] == "token")
        {
            var expiration = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
            return context.Response.WriteAsJsonAsync(
                new { RoleCredentials = new { AccessKeyId = "from-portal", SecretAccessKey = "a", SessionToken = "b", expiration } });
        }

        _signatures.Enqueue($"{context.Request.Headers.Authorization}");
        return context.Response.WriteAsync("<ListBucketResult><Name>bucket</Name><IsTruncated>false</IsTruncated></ListBucketResult>");
    }
}
