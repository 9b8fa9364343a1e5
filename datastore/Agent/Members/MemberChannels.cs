// SPDX-License-Identifier: Apache-2.0

using Grpc.Net.Client;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Settings;

namespace Raft.Agent.Members;

/// <summary>Turns the members in a task into connections.</summary>
internal static class MemberChannels
{
    public static GrpcChannel Open(this MemberAccess access, AgentEndpoint endpoint) =>
        Describe(access, endpoint, CreateLogin(access, directory: null, TimeProvider.System)).Open();

    /// <param name="userDirectory">A directory with the files <c>username</c> and <c>password</c>.</param>
    public static ClusterClient OpenAll(this MemberAccess access, string? userDirectory = null) =>
        access.OpenAll(userDirectory, TimeProvider.System);

    public static ClusterClient OpenAll(this MemberAccess access, string? userDirectory, TimeProvider time) =>
        access.OpenAllWith(CreateLogin(access, userDirectory, time), time);

    public static ClusterClient OpenAllWith(this MemberAccess access, PasswordLogin? login, TimeProvider time) =>
        new([.. access.Endpoints.Select(endpoint => Describe(access, endpoint, login))]) { Time = time };

    private static MemberChannel Describe(MemberAccess access, AgentEndpoint endpoint, PasswordLogin? login) =>
        MemberChannel.ParseUrl(endpoint.Url) is { } url
            ? new(url) { Address = endpoint.Address, ReadTls = () => FindCertificates(access).Read(), Login = login }
            : throw new AgentException(
                AgentFailureReason.InvalidTask, $"Invalid URL '{endpoint.Url}': expected http://host:port or https://host:port.");

    private static ClientCertificates FindCertificates(MemberAccess access) => access.Credentials is { } given
        ? new(given.AuthorityFile, given.CertificateFile, given.KeyFile)
        : ClientCertificates.In(access.TlsDirectory);

    private static PasswordLogin? CreateLogin(MemberAccess access, string? directory, TimeProvider time)
    {
        return directory is not null ? new(() => (Read("username"), Read("password"))) { Time = time }
            : access.Credentials?.User is { } user ? new(() => user) { Time = time, IsTrimmed = access.Credentials.IsLoginTrimmed }
            : null;

        string Read(string name) => SettingText.DecodeLine(File.ReadAllBytes(Path.Combine(directory, name)));
    }
}
